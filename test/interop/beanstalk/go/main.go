// The life of a job with go-beanstalk, which pipelines use and watch before other commands.
package main

import (
	"fmt"
	"os"
	"sort"
	"sync"
	"time"

	"github.com/beanstalkd/go-beanstalk"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func stable(stats map[string]string) map[string]string {
	for _, key := range []string{"id", "age", "file", "time-left"} {
		delete(stats, key)
	}
	return stats
}

func main() {
	producer := must(beanstalk.Dial("tcp", os.Args[1]))
	worker := must(beanstalk.Dial("tcp", os.Args[2]))
	fast, slow := beanstalk.NewTube(producer, "fast"), beanstalk.NewTube(producer, "slow")
	tubes := beanstalk.NewTubeSet(worker, "fast", "slow")
	_, _, err := tubes.Reserve(0)
	fmt.Println("empty", err)
	late := must(slow.Put([]byte("late"), 1, time.Hour, time.Minute))
	must(slow.Put([]byte("plain"), 100, 0, time.Minute))
	must(fast.Put([]byte("urgent"), 1, 0, time.Minute))
	id, body, err := tubes.Reserve(time.Second)
	fmt.Println("reserve", string(body), err, stable(must(producer.StatsJob(id))))
	fmt.Println("not the holder", producer.Delete(id))
	fmt.Println("touch and release", worker.Touch(id), worker.Release(id, 200, 0))
	id, body, err = tubes.Reserve(time.Second)
	fmt.Println("bury", string(body), err, worker.Bury(id, 7), stable(must(producer.StatsJob(id))))
	fmt.Println("kick", must(slow.Kick(10)), producer.KickJob(late), string(must(producer.Peek(late))))
	for id, body, err = tubes.Reserve(0); err == nil; id, body, err = tubes.Reserve(0) {
		fmt.Println("work", string(body), worker.Delete(id))
	}

	var group sync.WaitGroup
	var mutex sync.Mutex
	seen := map[string]int{}
	for i := range 500 {
		must(fast.Put(fmt.Append(nil, i), 10, 0, time.Minute))
	}
	for i := range 6 {
		group.Go(func() {
			conn := must(beanstalk.Dial("tcp", os.Args[1+i%(len(os.Args)-1)]))
			set := beanstalk.NewTubeSet(conn, "fast", "slow")
			for id, body, err := set.Reserve(time.Second); err == nil; id, body, err = set.Reserve(time.Second) {
				must(0, conn.Delete(id))
				mutex.Lock()
				seen[string(body)]++
				mutex.Unlock()
			}
		})
	}
	group.Wait()
	stats := must(fast.Stats())
	fmt.Println("six workers", len(seen), stats["total-jobs"], stats["cmd-delete"], stats["current-jobs-ready"])
	names := must(worker.ListTubes())
	sort.Strings(names)
	fmt.Println("tubes", names, len(must(producer.Stats())))
}
