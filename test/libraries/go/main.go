// Uses the agent at CONSUL_HTTP_ADDR through Consul's own client library, and prints what it sees.
package main

import (
	"fmt"
	"time"

	"github.com/hashicorp/consul/api"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func result[T, Meta any](value T, _ Meta, err error) T {
	return must(value, err)
}

func main() {
	client := must(api.NewClient(api.DefaultConfig()))
	agent, health, kv, sessions := client.Agent(), client.Health(), client.KV(), client.Session()

	check(agent.ServiceRegister(&api.AgentServiceRegistration{
		Name: "go", Port: 80, Tags: []string{"v1"}, Check: &api.AgentServiceCheck{TTL: "1h"},
	}))
	passing, meta, err := health.Service("go", "v1", true, nil)
	fmt.Println("passing before a report:", len(must(passing, err)))
	check(agent.UpdateTTL("service:go", "fine", api.HealthPassing))
	passing = result(health.Service("go", "v1", true, &api.QueryOptions{WaitIndex: meta.LastIndex}))
	fmt.Println("port:", passing[0].Service.Port)
	check(agent.ServiceDeregister("go"))
	fmt.Println("services left:", len(must(agent.Services())))

	must(kv.Put(&api.KVPair{Key: "go/key", Value: []byte("one")}, nil))
	pair := result(kv.Get("go/key", nil))
	fmt.Println("value:", string(pair.Value))
	pair.Value = []byte("two")
	fmt.Println("check-and-set:", result(kv.CAS(pair, nil)), result(kv.CAS(pair, nil)))

	first := result(sessions.Create(&api.SessionEntry{TTL: "60s"}, nil))
	fmt.Println("renewed:", result(sessions.Renew(first, nil)).TTL)
	locks := func(session string) (*api.Lock, bool) {
		options := api.LockOptions{Key: "go/lock", Session: session, LockTryOnce: true, LockWaitTime: time.Second}
		lock := must(client.LockOpts(&options))
		return lock, must(lock.Lock(nil)) != nil
	}
	lock, isFirst := locks(first)
	_, isSecond := locks("")
	check(lock.Unlock())
	_, isThird := locks("")
	fmt.Println("locks:", isFirst, isSecond, isThird)
}
