package samsatest

import (
	"syscall"
	"testing"
)

// The process exits without any cleanup, and executable.long.test.ts checks that the cluster ends with it.
func TestResetAndExit(t *testing.T) {
	cluster := Start(t)
	cluster.Run("topic", "create", "t")
	cluster.Reset()
	cluster.Run("topic", "create", "t")
	syscall.Exit(0)
}
