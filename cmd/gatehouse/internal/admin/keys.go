package admin

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func KeysCommands() []cli.Command {
	var o keysOptions
	return []cli.Command{{
		Name: "keys status", Online: true, Summary: "show how old the cluster's keys are",
		Manual: `
For each level of keys, prints the creation time of the oldest key and the number of
keys that still need to be replaced. During a rotation, it also prints the current step,
or the reason for a pause and when the pause ends. It names the nodes that may still
hold old keys because they are down, sealed or behind.

Every key is replaced automatically when it is a year old. Requires the role
platform_admin, or the role monitor in the platform tenant (the tenant that runs the
cluster).

Example:
  gatehouse keys status`,
		Run: cli.Method((*client.Client).Keys, describeKeyLevels),
	}, {
		Name: "keys rotate", Online: true, Summary: "rotate all data encryption keys",
		Manual: `
Replaces the keys of the key-ring, of the tenants and of all persons. Pictures are not
re-encrypted, and verifications continue. The rotation runs in the background and
survives the failure of a node. A tenant's old key is destroyed after a day.
'keys status' shows the progress, and --wait waits until all keys are replaced.

A rotation takes at least 15 minutes. Before it destroys old keys, it pauses for five
minutes so that requests in progress can finish. There are three such pauses: two for
the key-ring, then one for the persons' keys. A pause restarts if the leader changes.
--wait prints each step and pause. It also waits for nodes that are down or sealed,
because they keep the old keys until they are back and unsealed.

Rotate the keys if a server or a copy of its data may have been compromised. Also add
new passphrases or shares and remove the old ones, because the old ones can still
decrypt older copies of the data. For the audit logs' signing keys, use
'audit rotate-key'; for the nodes' CA, use 'cluster rotate-authority'.

Exit codes: 0 the rotation has started (with --wait: has completed); 1 the waiting was
interrupted.

Example:
  gatehouse keys rotate --wait`,
		Flags: func(fs *flag.FlagSet) { fs.BoolVar(&o.wait, "wait", false, "wait until all keys are replaced") },
		Run:   o.runRotate,
	}}
}

type keysOptions struct{ wait bool }

func (o *keysOptions) runRotate(ctx context.Context, c *cli.Call, _ []string) error {
	node, err := c.Node.Client()
	if err != nil {
		return err
	}
	said := ""
	k, err := cli.Wait(ctx, node.RotateKeys, node.Keys, func(k *api.Keys) (time.Duration, bool) {
		again := o.wait && (countOldKeys(k) > 0 || k.PendingNodes != nil)
		if now := describeProgress(k); again && now != said {
			said = now
			fmt.Fprintln(c.Err, now)
		}
		return cli.ProgressInterval, again
	})
	if errors.Is(err, cli.ErrStoppedWaiting) {
		c.Exit = cli.ExitFailure
		fmt.Fprintln(c.Err, "gatehouse: the rotation continues in the background; 'gatehouse keys status' shows the progress")
		return nil
	}
	if err != nil {
		return err
	}
	cli.Show(c, k, describeKeyLevels)
	return nil
}

// countOldKeys returns the number of keys that 'keys rotate' has yet to replace.
func countOldKeys(k *api.Keys) (n int) {
	for _, l := range k.Levels {
		if l.Name != api.KeyLevelNameLog && l.Name != api.KeyLevelNameAuthority {
			n += l.Old
		}
	}
	return n
}

func describeKeyLevels(k *api.Keys) string {
	if len(k.Levels) == 0 {
		return "Only the tenant that runs the cluster sees its keys.\n"
	}
	var w cli.Text
	for _, l := range k.Levels {
		text := cli.Plural(l.Keys, "key")
		if l.Since != nil {
			text += ", the oldest from " + cli.FormatTime(*l.Since)
		}
		if l.Old > 0 {
			text += fmt.Sprintf("; %d to replace", l.Old)
		}
		w.Field(string(l.Name), text)
	}
	if progress := describeProgress(k); progress != "" {
		w.Printf("\n%s\n", progress)
	}
	return w.String()
}

// describeProgress formats the progress of a key rotation on one line, or returns "" if there is none.
func describeProgress(k *api.Keys) string {
	var parts []string
	if n := countOldKeys(k); n > 0 {
		parts = append(parts, cli.Plural(n, "key")+" to replace")
	}
	if k.Step != nil && k.PausedUntil != nil {
		parts = append(parts, fmt.Sprintf("paused until %s: %s", cli.FormatTime(*k.PausedUntil), *k.Step))
	} else if k.Step != nil {
		parts = append(parts, *k.Step)
	}
	if k.PendingNodes != nil {
		parts = append(parts, "old keys may remain on "+strings.Join(*k.PendingNodes, ", ")+
			" (down, sealed or behind): start and unseal each node, or remove it and wipe its disk")
	}
	return cli.OneLine(strings.Join(parts, "; "))
}
