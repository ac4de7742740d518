package cli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"gatehouse/appliance/api"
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

// Usagef returns a usage error, to which the caller of the command adds its name and where its help is.
func Usagef(format string, a ...any) error {
	return fmt.Errorf("%w: %w", ErrUsage, fmt.Errorf(format, a...))
}

// Command is a subcommand with its manual page.
type Command struct {
	Name    string   // "face compare"
	Aliases []string // other spellings of the last word of Name
	// Args is the usage line. Its words before the first flag declare the arguments, whose number Execute checks:
	// "A B" are two, "[A]" may be left out, and "A…" may be repeated.
	Args    string
	Summary string
	Manual  string

	Online     bool // the command calls a node
	Plain      bool // the command needs neither a node nor models
	Idempotent bool // the command takes --idempotency-key, which becomes Call.Key
	Purpose    bool // the command requires --purpose, which becomes Call.Purpose

	// Requires completes the message "requires …", which is the answer to a wrong number of arguments, and
	// to a flag that it names and that has no value.
	Requires string
	// WrongArgs replaces the usual message for a wrong number of arguments.
	WrongArgs string
	// OwnArgs leaves the arguments to Run, for a command whose rules for them Args cannot declare.
	OwnArgs bool

	// Flags defines the command's own flags, if it has any, on the fields of its options.
	Flags func(*flag.FlagSet)
	Run   RunFunc
}

// RunFunc does the work of a command, whose flags are parsed and whose arguments are counted.
type RunFunc func(ctx context.Context, c *Call, args []string) error

// Call holds the output streams and common flags of one command invocation.
type Call struct {
	Out   *Output
	Err   io.Writer
	Build Build
	CommonFlags
	Key     string // for an Idempotent command; if it is empty, the client makes one up
	Purpose api.Purpose
	Exit    int // set by a command that ends with a code of its own

	flags *flag.FlagSet
}

// IsSet reports whether a flag was given, which tells its default or an empty value from its absence.
func (c *Call) IsSet(name string) bool { return IsSet(c.flags, name) }

// Build identifies the release that the program was built as.
type Build struct {
	Version string
	// Commit ends with "-dirty" if the sources had changes. It is empty if they were no Git checkout.
	Commit string
	// ReleaseKeys lists the keys whose releases the program accepts, in the format of bundle.ParseKeys.
	ReleaseKeys string
	// Manual holds the pages and the site of the release's manual. It is nil if the program was built without them.
	Manual fs.FS
	// Inferences is nil except in the build that tests run.
	Inferences onnx.Cache
	// Waivers is nil except in that build too. It may name "specimens" and "conditions"; see appliance.Waivers.
	Waivers []string
}

// CommonFlags holds the flags shared by all commands, by online commands and by model commands.
type CommonFlags struct {
	JSON, JSONL bool
	Models      string
	Device      string
	CUDA        cudaFiles
	FP16        bool
	Workers     int
	Node        NodeFlags
}

// FlagSet returns the common flags of the command, which fill call.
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
	fs.BoolVar(&call.FP16, "fp16", false, "let a GPU run a model in FP16, if that is faster and agrees with the CPU")
	fs.IntVar(&call.Workers, "workers", 0, "run at most `N` models at a time (default: one per core)")
	return fs
}

// parseInterspersed parses flags at any position in args, up to "--", and returns the other arguments.
func parseInterspersed(fs *flag.FlagSet, args []string) ([]string, error) {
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
	all := c.allFlags(&Call{})
	current := flag.NewFlagSet(all.Name(), flag.ContinueOnError)
	all.VisitAll(func(f *flag.Flag) {
		if f.Usage != Retired {
			current.Var(f.Value, f.Name, f.Usage)
		}
	})
	return current
}

// Retired is the usage of a flag that scripts may still pass. AllFlags leaves it out, and so do the help and the manual.
const Retired = "retired"

func (c *Command) allFlags(call *Call) *flag.FlagSet {
	fs := c.FlagSet(call)
	if c.Idempotent {
		fs.StringVar(&call.Key, "idempotency-key", "",
			"repeat an earlier run safely by reusing its `KEY`: the command takes effect only once (default: random)")
	}
	if c.Purpose {
		DefinePurpose(fs, &call.Purpose)
	}
	if c.Flags != nil {
		c.Flags(fs)
	}
	return fs
}

// Execute parses the flags in args, checks what the command declares, and runs it. It returns flag.ErrHelp for --help.
func (c *Command) Execute(ctx context.Context, call *Call, args []string) error {
	call.flags = c.allFlags(call)
	args, err := parseInterspersed(call.flags, args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return err
	case err != nil:
		return Usagef("%v", err)
	case c.Online:
		err = call.Node.chooseVersion()
	}
	if err := cmp.Or(err, c.checkUsage(call, args)); err != nil {
		return err
	}
	return c.Run(ctx, call, args)
}

func (c *Command) checkUsage(call *Call, args []string) error {
	switch err := c.countArgs(args); {
	case c.Requires != "" && (err != nil || lacksFlag(call.flags, c.Requires)):
		return Usagef("requires %s", c.Requires)
	case err != nil && c.WrongArgs != "":
		return Usagef("%s", c.WrongArgs)
	case err == nil && c.Purpose:
		return CheckPurpose(call.Purpose)
	default:
		return err
	}
}

// countArgs checks the number of arguments against the usage line.
func (c *Command) countArgs(args []string) error {
	var required, optional []string
	declared, _, _ := strings.Cut(strings.ReplaceAll(c.Args, "[--", "--"), "--")
	for name := range strings.FieldsSeq(declared) {
		if name[0] == '[' {
			optional = append(optional, strings.Trim(name, "[]"))
		} else {
			required = append(required, name)
		}
	}
	switch n := len(args) - len(required); {
	case c.OwnArgs, n >= 0 && (n <= len(optional) || strings.Contains(declared, "…")):
		return nil
	case len(required) == 0:
		return CheckArgs(args, optional...)
	}
	return CheckArgs(args, required...)
}

// lacksFlag reports whether a flag that text names was left out or is empty.
func lacksFlag(fs *flag.FlagSet, text string) bool {
	return slices.ContainsFunc(strings.Fields(text), func(word string) bool {
		name, isFlag := strings.CutPrefix(word, "--")
		if !isFlag {
			return false
		}
		value, ok := fs.Lookup(name).Value.(flag.Getter)
		return !IsSet(fs, name) || ok && value.Get() == ""
	})
}

// CheckArgs checks that there is exactly one argument for each name. Only a command with OwnArgs needs to call it.
func CheckArgs(args []string, names ...string) error {
	switch {
	case len(args) == len(names):
		return nil
	case len(names) == 0:
		return Usagef("expected no arguments, but got %q", strings.Join(args, " "))
	case len(args) > len(names):
		return Usagef("too many arguments: expected %s, but got %q", strings.Join(names, " "), strings.Join(args, " "))
	}
	return Usagef("missing argument: expected %s", strings.Join(names, " "))
}
