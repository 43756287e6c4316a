// Makes calls with the packages concurrency and naming of etcd's Go client for dev/test/clients. It retries none of them, except in repeat.
// The class Library in dev/test/client-uses/calls.py describes the input and output.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"
)

type call struct {
	client   *clientv3.Client
	id, key  string
	released chan struct{}
}

func main() {
	client, err := clientv3.New(clientv3.Config{Username: os.Args[1], Password: os.Args[2], Endpoints: os.Args[3:]})
	if err != nil {
		log.Fatal(err)
	}
	calls := map[string]call{}
	for {
		var id, verb, key string
		if _, err := fmt.Scan(&id, &verb, &key); err != nil {
			return
		}
		if verb == "release" {
			close(calls[id].released)
			continue
		}
		c := call{client, id, key, make(chan struct{})}
		calls[id] = c
		go func() {
			if err := c.run(context.Background(), verb); err != nil {
				fmt.Println(id, "failed:", err)
			}
		}()
	}
}

func (c call) run(ctx context.Context, verb string) error {
	switch verb {
	case "resolve":
		return c.resolve()
	case "increment":
		return c.repeat(ctx, c.increment)
	case "reread":
		return c.repeat(ctx, c.reread)
	}
	session, err := concurrency.NewSession(c.client)
	if err != nil {
		return err
	}
	switch verb {
	case "lock":
		mutex := concurrency.NewMutex(session, c.key)
		if err := mutex.Lock(ctx); err != nil {
			return err
		}
		return c.hold(session, mutex.Unlock)
	case "campaign":
		election := concurrency.NewElection(session, c.key)
		if err := election.Campaign(ctx, c.id); err != nil {
			return err
		}
		return c.hold(session, election.Resign)
	case "observe":
		for leader := range concurrency.NewElection(session, c.key).Observe(ctx) {
			fmt.Println(c.id, string(leader.Kvs[0].Value))
		}
		return errors.New("the observation has ended")
	}
	return fmt.Errorf("unknown verb %s", verb)
}

func (c call) hold(session *concurrency.Session, release func(context.Context) error) error {
	fmt.Println(c.id, "acquired")
	select {
	case <-c.released:
		return release(session.Ctx())
	case <-session.Done():
		return errors.New("the session has expired")
	}
}

// resolve keeps a gRPC channel to a service connected, and prints each address that it dials.
// All addresses lead to one server in memory.
func (c call) resolve() error {
	builder, err := resolver.NewBuilder(c.client)
	if err != nil {
		return err
	}
	listener := bufconn.Listen(1 << 16)
	go grpc.NewServer().Serve(listener)
	channel, err := grpc.NewClient("etcd:///"+c.key,
		grpc.WithResolvers(builder),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			fmt.Println(c.id, address)
			return listener.DialContext(ctx)
		}))
	if err != nil {
		return err
	}
	for {
		channel.Connect()
		time.Sleep(200 * time.Millisecond)
	}
}
