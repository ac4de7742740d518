package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"
)

const restartTestVariable = "GATEHOUSE_TEST_LIBRARIES"

// init runs the child process of TestRestartWithLibraries, before TestMain builds the program.
func init() {
	dir := os.Getenv(restartTestVariable)
	if dir == "" {
		return
	}
	fmt.Print("start ")
	if err := restartWithLibraries(dir); err != nil {
		fmt.Print("refused")
	} else {
		fmt.Print(os.Getenv(libraryPath), " ", os.Getenv("CUDA_DEVICE_ORDER"))
	}
	os.Exit(0)
}

func TestRestartWithLibraries(t *testing.T) {
	for _, c := range []struct {
		name, dir string
		env       []string
		want      string
	}{
		{"unset", "/pack", nil, "start start /pack PCI_BUS_ID"},
		{"empty", "/pack", []string{"LD_LIBRARY_PATH="}, "start start /pack PCI_BUS_ID"},
		{"set", "/pack", []string{"LD_LIBRARY_PATH=/cuda:/pack", "CUDA_DEVICE_ORDER=FASTEST_FIRST"}, "start start /pack:/cuda:/pack PCI_BUS_ID"},
		{"first already", "/pack", []string{"LD_LIBRARY_PATH=/pack:/cuda"}, "start /pack:/cuda PCI_BUS_ID"},
		{"child of a restarted process", "/pack", []string{restartedVariable + "=0"}, "start start /pack PCI_BUS_ID"},
		{"colon in the path", "/a:b", nil, "start start refused"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // ends a restart loop
			defer cancel()
			child := exec.CommandContext(ctx, os.Args[0])
			child.Env = append(c.env, restartTestVariable+"="+c.dir)
			if out, err := child.Output(); err != nil || string(out) != c.want {
				t.Errorf("got %.100q, %v; want %q", out, err, c.want)
			}
		})
	}
}
