#!/bin/sh
# The first process of a container. Flags start an agent; anything else is a command of quorate.
case ${1:--} in
agent) shift ;;
--help | --version | [!-]*) exec quorate "$@" ;;
esac
# Node does not collect the processes that script checks leave behind. A shell does, so it stays and passes signals on.
quorate agent -config-file=/opt/quorate/src/agent/image/defaults.json -config-dir=/config "$@" &
agent=$!
trap 'signaled=1; kill -HUP $agent' HUP
trap 'signaled=1; kill -INT $agent' INT
trap 'signaled=1; kill -TERM $agent' TERM
while :; do
  signaled=
  wait $agent
  status=$?
  [ "$signaled" ] || exit $status
done
