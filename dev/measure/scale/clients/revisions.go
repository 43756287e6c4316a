package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	attempts = 25
	// An instance waits this long for its database, and then answers from its copy. A busy machine can cause that.
	catchUpLimit = time.Second
)

// An attempt sets the time at which it reads at a revision.
type attempt func(ctx context.Context, asked *time.Time) (string, error)

// repeat prints the result of each attempt, or "behind" if a server has not reached its revision, and then "done".
// The client sends each request to the next endpoint.
func (c call) repeat(ctx context.Context, try attempt) error {
	for range attempts {
		var asked time.Time
		result, err := try(ctx, &asked)
		for errors.Is(err, rpctypes.ErrFutureRev) && time.Since(asked) >= catchUpLimit {
			log.Println(c.id, "repeats an attempt that was refused after", time.Since(asked))
			result, err = try(ctx, &asked)
		}
		if errors.Is(err, rpctypes.ErrFutureRev) {
			result = "behind"
		} else if err != nil {
			return err
		}
		fmt.Println(c.id, result)
	}
	fmt.Println(c.id, "done")
	return nil
}

// increment raises two equal counters in one transaction, and returns their new value.
// The STM reads the second one serializably, at the revision of its first read.
func (c call) increment(ctx context.Context, asked *time.Time) (string, error) {
	var next string
	_, err := concurrency.NewSTM(c.client, func(stm concurrency.STM) error {
		first := stm.Get(c.key + "/first")
		*asked = time.Now()
		if second := stm.Get(c.key + "/second"); first != second {
			return fmt.Errorf("one transaction has read %q and %q", first, second)
		}
		count, err := strconv.Atoi("0" + first)
		next = strconv.Itoa(count + 1)
		stm.Put(c.key+"/first", next)
		stm.Put(c.key+"/second", next)
		return err
	}, concurrency.WithAbortContext(ctx))
	return next, err
}

// reread writes a key, and reads it serializably at the revision of that write.
func (c call) reread(ctx context.Context, asked *time.Time) (string, error) {
	written, err := c.client.Put(ctx, c.key, c.id)
	if err != nil {
		return "", err
	}
	revision := written.Header.Revision
	*asked = time.Now()
	read, err := c.client.Get(ctx, c.key, clientv3.WithRev(revision), clientv3.WithSerializable())
	if err != nil {
		return "", err
	}
	if len(read.Kvs) != 1 || read.Kvs[0].ModRevision != revision {
		return "", fmt.Errorf("the read at revision %d has returned %v", revision, read.Kvs)
	}
	return strconv.FormatInt(revision, 10), nil
}
