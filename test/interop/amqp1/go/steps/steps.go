// Package steps has what the Go drivers share: the broker URLs, unique names, and printing each step's outcome.
package steps

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/Azure/go-amqp"
)

// Quiet is how long to wait for a message that must not come.
const Quiet = 300 * time.Millisecond

func First() string { return "amqp://guest:guest@" + os.Args[1] }
func Last() string  { return "amqp://guest:guest@" + os.Args[len(os.Args)-1] }

func Check(err error) {
	if err != nil {
		panic(err)
	}
}

func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Condition is "ok", the broker's error condition, or else the text of the error.
func Condition(err error) string {
	if remote, ok := errors.AsType[*amqp.Error](err); ok {
		return string(remote.Condition)
	}
	if err != nil {
		return err.Error()
	}
	return "ok"
}

// Run gives the step a name for its queues and exchanges, which is printed as N.
func Run(step string, work func(ctx context.Context, name string) any) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	name := fmt.Sprintf("go%x", time.Now().UnixNano())
	var outcome any
	defer func() {
		if failure := recover(); failure != nil {
			outcome = map[string]string{"failed": fmt.Sprint(failure)}
		}
		fmt.Println(strings.ReplaceAll(string(Must(json.Marshal([]any{step, outcome}))), name, "N"))
	}()
	outcome = work(ctx, name)
}
