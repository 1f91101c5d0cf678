#!/bin/sh
# Runs in full what `npm test` only samples. Each part takes at most an hour on two cores:
#   npm run sweep            all parts, one after the other
#   npm run sweep crash      quorate killed at every journal record of a plan, then resumed or rolled back
#   npm run sweep seeds      10,000 simulated Raft clusters and 500 gossip pools
#   npm run sweep fleets     100,000 clusters with a simulated history, diagnosed, planned and compared with the truth
#   npm run sweep drills     every drill, repaired by the commands that doctor prints, and by recover; restarts over ssh
#   npm run sweep rollouts   from 1 to 3 to 5 servers and back under write load: local, and over ssh with systemd
#   npm run sweep long       long runs with kills and partitions, and ten times the fuzzing
#   npm run sweep handbook   the Consul handbook with quorate's agent, its container image, and public client libraries
set -eu
cd "$(dirname "$0")/.."
node test/compile.js
export QUORATE_TEST_MINUTES=60
failed=0
run() { node test/run.js "$@" || failed=1; }
part() {
  echo "== sweep $1"
  case $1 in
  crash) QUORATE_CRASH_POINTS=all run dist/test/e2e/crash.live.test.js dist/test/rescue/apply/operations.sweep.test.js ;;
  seeds)
    QUORATE_SEEDS=10000 run dist/test/simulation/raft.sweep.test.js
    QUORATE_SEEDS=500 run dist/test/simulation/gossip.sweep.test.js
    ;;
  fleets)
    export QUORATE_FLEETS=100000
    node test/run.js dist/test/rescue/judgment/unread.sweep.test.js & unread=$!
    run dist/test/rescue/judgment/histories.sweep.test.js
    wait $unread || failed=1
    ;;
  drills) QUORATE_DRILLS=all run dist/test/e2e/drill.live.test.js dist/test/e2e/recover.live.test.js dist/test/e2e/restart.live.test.js ;;
  # Without the runner, which would hide the longest gap in accepting writes.
  rollouts) TAP_TIMEOUT=3600 node --enable-source-maps dist/test/e2e/grow-and-shrink.js || failed=1 ;;
  long)
    QUORATE_TORTURE_SECONDS=600 run dist/test/agent/torture.live.test.js
    QUORATE_HISTORY_SECONDS=600 run dist/test/linearizability/history.live.test.js
    QUORATE_FUZZ=600 run $(find dist/test -name 'fuzz.sweep.test.js')
    ;;
  handbook)
    test/libraries/install.sh
    run dist/test/handbook/*.long.js dist/test/libraries/*.long.js
    ;;
  *) echo "There is no sweep '$1'. Use crash, seeds, fleets, drills, rollouts, long or handbook." >&2; exit 2 ;;
  esac
}
[ $# -gt 0 ] || set -- crash seeds fleets drills rollouts long handbook
for name; do part "$name"; done
exit $failed
