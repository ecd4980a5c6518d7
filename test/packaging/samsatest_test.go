package samsatest_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"samsa/samsatest"
)

// hasFailed keeps the last test from hiding an earlier failure with its exit code.
var hasFailed bool

// failedTest looks like a test that has failed, and keeps the last argument that is logged.
type failedTest struct {
	testing.TB
	logged string
}

func (*failedTest) Failed() bool { return true }

func (t *failedTest) Logf(_ string, arguments ...any) {
	t.logged = fmt.Sprint(arguments[len(arguments)-1])
}

func TestTimeoutAndLogs(t *testing.T) {
	defer func() { hasFailed = t.Failed() }()
	failed := &failedTest{}
	t.Run("with a cluster", func(t *testing.T) {
		failed.TB = t
		cluster := samsatest.Start(failed)
		cluster.ClientFault("silence")
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if _, err := cluster.RunContext(ctx, "topic", "list", "--timeout", "600"); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		cluster.Heal()
		cluster.For(t).Run("topic", "list")
	})
	if err := errors.Join(os.Remove(filepath.Join(failed.logged, "node-1.log")), os.Remove(failed.logged)); err != nil {
		t.Fatal(err)
	}
}

// The process exits without any cleanup, and executable.long.test.ts checks that the cluster ends with it.
func TestResetAndExit(t *testing.T) {
	cluster := samsatest.Start(t)
	cluster.Run("topic", "create", "t")
	cluster.Reset()
	cluster.Run("topic", "create", "t")
	if !hasFailed {
		syscall.Exit(0)
	}
}
