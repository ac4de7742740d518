package audit

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func AuditCommands() []cli.Command {
	return slices.Concat(auditReadCommands(), []cli.Command{searchCommand(), exportCommand(), resendCommand()}, auditKeyCommands(), auditorCommands())
}

// auditReadCommands returns the commands that read the audit log.
func auditReadCommands() []cli.Command {
	var o auditReadOptions
	var tail tailOptions
	return []cli.Command{{
		Name: "audit tail", Online: true, Summary: "print the events of the audit log",
		Manual: `
Prints the last ten events, or all events starting at --from. --from takes a sequence
number, or a negative number (down to -1000) that counts from the end. --follow prints
new events until you interrupt it. With --json, it prints one event per line. Reading
the log is itself logged, so --follow asks for new events only every five seconds. This
command verifies nothing; use 'audit prove' for that.

Example:
  gatehouse audit tail --from -100 --json`,
		Flags: func(fs *flag.FlagSet) {
			fs.Int64Var(&tail.from, "from", -10, "start at the event with sequence number `N`; a negative number counts from the end")
			fs.BoolVar(&tail.follow, "follow", false, "keep printing new events")
			defineLogFlag(fs, &tail.log)
			defineEpoch(fs, &tail.epoch)
			defineCluster(fs, &tail.cluster)
		},
		Run: tail.run,
	}, {
		Name: "audit prove", Args: "SEQ", Online: true, Summary: "prove that an event is in the log, and print it",
		Manual: `
Fetches an event, its proof and the log's signed checkpoint, and verifies them on this
machine. It checks that the checkpoint's signature is valid, that the event is in
the log byte for byte, and that it is the event you asked for. Exits with 1 if any check
fails.

--trust names a FILE with the log's public key (from 'audit key') or a trust policy
(from 'audit trust'). Get this file from a source other
than this node. Without --trust the node's own key is used, and the output warns you.
That proves less, because a node that falsifies its history could also present a false
key.

Example:
  gatehouse audit prove 17 --trust log.vkey`,
		Flags: func(fs *flag.FlagSet) {
			defineLogFlag(fs, &o.log)
			defineTrustFlag(fs, &o.trust)
		},
		Run: o.runProve,
	}, {
		Name: "audit checkpoint", Online: true, Summary: "print the signed checkpoint of the log",
		Manual: `
Verifies the log's signed checkpoint and prints it, or writes it to a file with --out.
Store the checkpoint on another machine. 'audit consistency' can later use it to detect
whether the log has been truncated or rewritten.

--trust names a FILE with the log's key, as for 'audit prove'.

Example:
  gatehouse audit checkpoint --out monday.checkpoint`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "write the checkpoint to this `FILE`")
			defineLogFlag(fs, &o.log)
			defineTrustFlag(fs, &o.trust)
		},
		Run: o.runCheckpoint,
	}, {
		Name: "audit key", Online: true, Summary: "print the key that verifies the log's checkpoints",
		Manual: `
Prints the log's public key (a note vkey). Store the key on another machine, and pass it
with --trust to 'audit prove', 'audit checkpoint' and 'audit consistency'. These
commands can then detect a node that shows a falsified history signed with another key.

Example:
  gatehouse audit key > log.vkey`,
		Flags: func(fs *flag.FlagSet) { defineLogFlag(fs, &o.log) },
		Run:   o.runKey,
	}, {
		Name: "audit consistency", Args: "CHECKPOINT", Online: true, Summary: "verify that the log extends an earlier checkpoint",
		Manual: `
CHECKPOINT is a file written earlier by 'audit checkpoint --out'. The command verifies
the signatures of that checkpoint and of the log's current checkpoint. It then checks
that the log has only grown since: no event was removed, changed or inserted. Exits with
1 if any check fails.

--trust names a FILE with the log's key, as for 'audit prove'.

Example:
  gatehouse audit consistency monday.checkpoint --trust log.vkey`,
		Flags: func(fs *flag.FlagSet) {
			defineLogFlag(fs, &o.log)
			defineTrustFlag(fs, &o.trust)
		},
		Run: o.runConsistency,
	}}
}

type auditReadOptions struct {
	log        api.Log
	trust, out string
}

func (o *auditReadOptions) runProve(ctx context.Context, c *cli.Call, args []string) error {
	if err := checkLogFlag(o.log); err != nil {
		return err
	}
	seq, err := strconv.ParseInt(args[0], 10, 64)
	if err != nil || seq < 0 {
		return cli.Usagef("SEQ must be the number of an event, counted from 0, not %q", args[0])
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*inclusionResult, error) {
		return proveInclusion(ctx, n, o.log, seq, o.trust)
	}, (*inclusionResult).describe)
}

func (o *auditReadOptions) runCheckpoint(ctx context.Context, c *cli.Call, _ []string) error {
	if err := checkLogFlag(o.log); err != nil {
		return err
	}
	n, err := c.Node.Client()
	if err != nil {
		return err
	}
	k, err := loadTrustedKeys(ctx, n, o.log, o.trust)
	if err != nil {
		return err
	}
	head, text, err := k.fetchCheckpoint(ctx, n, o.log)
	if err != nil {
		return err
	}
	if o.out != "" {
		if err := cli.WriteFileAtomic(o.out, text); err != nil {
			return err
		}
	}
	cli.Show(c, &signedHead{head.Origin, head.Size, head.Root.String(), string(text), o.out, k.pinned}, func(h *signedHead) string {
		if o.out == "" {
			return h.Checkpoint
		}
		return fmt.Sprintf("%s: %s, root %s, signed by %s\n%s", o.out, formatHead(h.Origin, h.Size),
			h.Root, formatSigners(head), k.unpinnedWarning())
	})
	return nil
}

func (o *auditReadOptions) runKey(ctx context.Context, c *cli.Call, _ []string) error {
	if err := checkLogFlag(o.log); err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*printedKey, error) {
		key, err := n.AuditKey(ctx, o.log)
		return &printedKey{strings.TrimSpace(key)}, err
	}, func(k *printedKey) string { return k.Key + "\n" })
}

func (o *auditReadOptions) runConsistency(ctx context.Context, c *cli.Call, args []string) error {
	if err := checkLogFlag(o.log); err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*consistencyResult, error) {
		return verifyConsistency(ctx, n, o.log, args[0], o.trust)
	}, (*consistencyResult).describe)
}

// printedKey is a log's verifier key.
type printedKey struct {
	Key string `json:"key"`
}

func defineLogFlag(fs *flag.FlagSet, log *api.Log) {
	fs.StringVar((*string)(log), "log", "tenant", "read this audit `LOG`: tenant or system")
}

func defineEpoch(fs *flag.FlagSet, epoch *int) {
	fs.IntVar(epoch, "epoch", 0, "show the log of epoch `N`, closed by 'data recover', instead of the current one")
}

func defineCluster(fs *flag.FlagSet, cluster *string) {
	fs.StringVar(cluster, "cluster", "", "use the log that an imported tenant had in the cluster with this `ID`")
}

func checkLogFlag(log api.Log) error {
	if !log.Valid() {
		return cli.Usagef("--log must be tenant or system, not %q", log)
	}
	return nil
}

func defineTrustFlag(fs *flag.FlagSet, file *string) {
	fs.StringVar(file, "trust", "", "trust the key in this `FILE` instead of the node's own")
}

type tailOptions struct {
	from    int64
	epoch   int
	cluster string
	follow  bool
	log     api.Log
}

// followInterval is how often --follow polls the log. Each poll is itself logged as an event.
const followInterval = 5 * time.Second

func (t *tailOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if err := checkLogFlag(t.log); err != nil {
		return err
	}
	n, err := c.Node.Client()
	if err != nil {
		return err
	}
	if !t.follow {
		all, err := t.fetchAll(ctx, n)
		return cli.Finish(c, all, err, describeEvents)
	}
	c.JSONL = c.JSON
	from := t.from
	fetch := func(ctx context.Context) (*api.AuditEvents, error) {
		return n.ImportedEvents(ctx, t.log, t.cluster, t.epoch, from, 0)
	}
	_, err = cli.Wait(ctx, fetch, fetch, func(page *api.AuditEvents) (time.Duration, bool) {
		for _, e := range page.Events {
			cli.Show(c, &e, describeEvent)
		}
		var more bool
		if from, more = nextEventPage(page); more {
			return 0, true
		}
		return followInterval, true
	})
	if ctx.Err() != nil {
		return nil // the normal way to end --follow
	}
	return err
}

// fetchAll returns the events from t.from to the end of the log at the time of the first request.
func (t *tailOptions) fetchAll(ctx context.Context, n *client.Client) (*api.AuditEvents, error) {
	all, err := n.ImportedEvents(ctx, t.log, t.cluster, t.epoch, t.from, 0)
	if err != nil {
		return nil, err
	}
	for page := all; ; {
		next, more := nextEventPage(page)
		if !more || next >= all.Size {
			all.Next = nil
			return all, nil
		}
		if page, err = n.ImportedEvents(ctx, t.log, t.cluster, t.epoch, next, 0); err != nil {
			return nil, err
		}
		all.Events = append(all.Events, page.Events...)
	}
}

// nextEventPage returns where the next page starts, and whether that page already exists.
func nextEventPage(page *api.AuditEvents) (int64, bool) {
	if page.Next != nil && len(page.Events) > 0 {
		return *page.Next, true
	}
	if len(page.Events) > 0 {
		if seq, err := strconv.ParseInt(jsonField(page.Events[len(page.Events)-1], "seq"), 10, 64); err == nil {
			return seq + 1, false
		}
	}
	return page.Size, false
}

func describeEvents(page *api.AuditEvents) string {
	return cli.DescribeEach(page.Events, describeEvent) + formatHead(page.Origin, page.Size) + "\n"
}

// formatHead formats the origin and the size of a log on one line.
func formatHead(origin string, size int64) string {
	return cli.OneLine(cli.FormatLogHead(&api.LogHead{Origin: origin, Size: size}))
}

func describeEvent(e *api.AuditEvent) string {
	return cli.OneLine(fmt.Sprintf("%6s  %s  %-24s %-8s %s  %s", jsonField(*e, "seq"), jsonField(*e, "ts"), jsonField(*e, "action"), jsonField(*e, "result"),
		strings.TrimSpace(jsonField(*e, "actor", "type")+" "+jsonField(*e, "actor", "id")), jsonField(*e, "object", "id"))) + "\n"
}

// jsonField returns the value at path in a nested JSON object as text, or "" if there is none.
func jsonField(o map[string]any, path ...string) string {
	for _, name := range path[:len(path)-1] {
		inner, ok := o[name].(map[string]any)
		if !ok {
			return ""
		}
		o = inner
	}
	switch v := o[path[len(path)-1]].(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	}
	return ""
}

// signedHead is a signed checkpoint with its parsed fields.
type signedHead struct {
	Origin     string `json:"origin"`
	Size       int64  `json:"size"`
	Root       string `json:"root"`
	Checkpoint string `json:"checkpoint"`
	File       string `json:"file,omitempty"`
	Pinned     bool   `json:"key_pinned"`
}
