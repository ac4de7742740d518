package cli

import (
	"context"
	"errors"
	"flag"
	"io"
	"io/fs"

	"gatehouse/engine/onnx"
)

// Exit codes. The manual's table is generated from their comments.
const (
	ExitDone        = 0 // done, whatever the decision
	ExitFailure     = 1 // failure
	ExitUsage       = 2 // wrong usage, or a mistake in the configuration file
	ExitRefused     = 3 // an input was refused
	ExitDenied      = 4 // not allowed, or not signed in
	ExitUnavailable = 5 // the node cannot be reached, is sealed or is too busy
)

// ErrUsage marks a usage error. ErrReported marks an error that has already been printed.
var (
	ErrUsage    = errors.New("usage")
	ErrReported = errors.New("reported")
)

// Command is a subcommand with its manual page.
type Command struct {
	Name    string   // "face compare"
	Aliases []string // other spellings of the last word of Name
	Args    string   // "A B"
	Summary string
	Manual  string
	Online  bool // the command calls a node
	Plain   bool // the command needs neither a node nor models
	// Flags defines the command's own flags and returns the function that runs it.
	Flags func(*flag.FlagSet) func(context.Context, *Call, []string) error
}

// Call holds the output streams and common flags of one command invocation.
type Call struct {
	Out   *Output
	Err   io.Writer
	Build Build
	CommonFlags
	Exit int // set by a command that ends with a code of its own
}

// Build identifies the release that the program was built as.
type Build struct {
	Version string
	// ReleaseKeys lists the keys whose releases the program accepts, in the format of bundle.ParseKeys.
	ReleaseKeys string
	// Manual holds the pages and the site of the release's manual. It is nil if the program was built without them.
	Manual fs.FS
	// Inferences is nil except in the build that tests run.
	Inferences onnx.Cache
}

// CommonFlags holds the flags shared by all commands, by online commands and by model commands.
type CommonFlags struct {
	JSON, JSONL bool
	Models      string
	Device      string
	CUDA        cudaFiles
	Workers     int
	Node        NodeFlags
}

func (c *Command) FlagSet(call *Call) *flag.FlagSet {
	fs := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	fs.BoolVar(&call.JSON, "json", false, "print the result as one JSON document")
	if c.Online {
		call.Node.define(fs)
		return fs
	}
	if c.Plain {
		return fs
	}
	fs.BoolVar(&call.JSONL, "jsonl", false, "print one line of JSON for each file")
	fs.StringVar(&call.Models, "models", "", "use the model pack in this `DIR|FILE`, or the built-in one of this name")
	fs.StringVar(&call.Device, "device", "cpu", "run the models on this `DEVICE`: cpu, cuda:0 for the first GPU, or several: cpu,cuda:0,cuda:1")
	fs.StringVar(&call.CUDA.Pack, "runtime", "", "CUDA pack `FILE` of this release, required for a GPU")
	fs.IntVar(&call.Workers, "workers", 0, "run at most `N` models at a time (default: one per core)")
	return fs
}

// ParseInterspersed parses flags at any position in args, up to "--", and returns the other arguments.
func ParseInterspersed(fs *flag.FlagSet, args []string) ([]string, error) {
	var plain []string
	for {
		if err := fs.Parse(args); err != nil {
			return nil, err
		}
		consumed := args[:len(args)-fs.NArg()]
		if len(consumed) > 0 && consumed[len(consumed)-1] == "--" || fs.NArg() == 0 {
			return append(plain, fs.Args()...), nil
		}
		plain, args = append(plain, fs.Arg(0)), fs.Args()[1:]
	}
}

// AllFlags returns the common flags and the command's own, for help and completion.
func (c *Command) AllFlags() *flag.FlagSet {
	fs := c.FlagSet(&Call{})
	c.Flags(fs)
	return fs
}

// AliasFlag defines alias as another name for the flag name, which must take a value.
func AliasFlag(fs *flag.FlagSet, alias, name string) {
	value, _ := flag.UnquoteUsage(fs.Lookup(name))
	fs.Func(alias, "same as --"+name+" `"+value+"`", func(text string) error { return fs.Set(name, text) })
}
