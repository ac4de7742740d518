package admin

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/keys"
)

func SealCommands() []cli.Command {
	var o sealOptions
	var add sealAddOptions
	return []cli.Command{{
		Name: "seal", Online: true, Summary: "seal a node: wipe all keys from its memory",
		Manual: `
Seals every server that the profile names, or only those given with --server. A sealed
node runs no verifications and reads no data. It answers only liveness probes,
seal status requests and unseal requests. A node with an HSM slot stays sealed, also
after a restart, until someone runs 'gatehouse unseal'.

The profile that 'gatehouse setup' writes names one server. With that profile, only that
node is sealed, and the other nodes keep serving. A warning lists the unsealed nodes,
but the exit code is still 0. To seal the whole cluster, name all nodes with --server.

With several servers, the result is printed for each server. If a server is unreachable
or refuses the request, the other servers are still sealed, and the exit code is not 0.

Example:
  gatehouse seal
  gatehouse seal --server https://server-1:8443,https://server-2:8443,https://server-3:8443`,
		Run: runSeal,
	}, {
		Name: "seal status", Online: true, Summary: "show whether the nodes are sealed, and how to unseal them",
		Manual: `
Prints whether a node is sealed, which slots can unseal it, and how many shares have
been entered. It asks every server in the profile, or only the servers given with
--server. It also works on a sealed node.

Example:
  gatehouse seal status --json`,
		Run: runSealStatus,
	}, {
		Name: "seal add", Args: "file|passphrase|shamir|hsm", Online: true, Summary: "add another way to unseal the node",
		Manual: `
Adds a slot: a key file, a passphrase, a set of shares or an HSM key that unseals the
node. Any one slot is enough to unseal it. The slot is added to the profile's first server,
or to the one given with --server. Only shares can be for all nodes, with --cluster.

  file        a key file on the server, at the path given with --path
  passphrase  from --passphrase-file, else from stdin. On a terminal you are asked
              twice, and the input is hidden
  shamir      split among --shares holders, any --threshold of whom can unseal the
              node together. The shares are printed only once
  hsm         a key in the HSM of the node's configuration, with which the node
              unseals itself. The node generates the key and replaces it after each
              erasure, unless --hsm-key names a key of your own

Once a tenant has gone live, the first run only proposes the slot. When another platform
administrator has run 'gatehouse approvals approve', repeat the command.

Example:
  gatehouse seal add shamir --cluster --threshold 2 --shares 3`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&add.path, "path", "", "`PATH` of the key file on the server")
			fs.StringVar(&add.passphrase, "passphrase-file", "", "read the passphrase from this `FILE` (- is stdin)")
			fs.IntVar(&add.threshold, "threshold", 0, "number `K` of holders needed to unseal")
			fs.IntVar(&add.shares, "shares", 0, "total number `N` of holders")
			fs.BoolVar(&add.cluster, "cluster", false, "make shares that unseal every node, also future ones")
			fs.StringVar(&add.hsmKey, "hsm-key", "", "use the existing AES key with this `LABEL` instead of generating one")
		},
		OwnArgs: true, Run: add.run,
	}, {
		Name: "seal remove", Args: "SLOT", Online: true, Summary: "remove a way to unseal the node",
		Manual: `
Removes a slot, so that its key file, passphrase or shares no longer unseal the node.
The cluster's shares are removed from all nodes. 'seal status' prints the slots' ids. A
node must keep a slot of its own that opens: key files and the HSM are tried first.
A file is deleted only if it holds the removed slot's key.

Example:
  gatehouse seal remove 2f6c0d1e9a3b4c57`,
		Run: runSealRemove,
	}, {
		Name: "seal policy", Args: "--require-hsm[=false]", Online: true, Summary: "require an HSM of every node",
		Manual: `
All nodes hold the same keys, so one key file undoes the HSM of the others. With this policy,
each node adds an HSM slot and removes its key files by itself, within seconds. No node can
join, and no standby can be created, without an HSM.

First give every node the settings hsm-library, hsm-token and hsm-pin-file, and add shares
with 'gatehouse seal add shamir --cluster'. A node that cannot comply raises hsm_failing.
Lifting the policy takes a second administrator.

Example:
  gatehouse seal policy --require-hsm`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.hsm, "require-hsm", false, "require an HSM, or with =false no longer")
		},
		Run: o.runPolicy,
	}, {
		Name: "seal reset-pin", Online: true, Summary: "allow HSM logins again after wrong PINs",
		Manual: `
After two failed logins to an HSM token, no node tries another, because a third could
lock the token. First check the PIN with the vendor's tool, and write it to the PIN file
of every node, even where it is already right. Then run this command once for the
cluster. It also works on a sealed node. A PIN that was rejected twice is not tried again.

Example:
  gatehouse seal reset-pin`,
		Run: cli.Method((*client.Client).ResetHSMLogins, describePINReset),
	}, {
		Name: "unseal", Args: "--file | --hsm | --passphrase-file FILE | --share-file FILE", Online: true, Summary: "unseal the nodes",
		Manual: `
Unseals every sealed server that the profile names, or only those given with --server.
Use one of the node's slots: the key files on the server, its HSM, a passphrase, or
shares. Each holder of a share runs this command once, until enough shares have been
entered. A share is sent to the node that it was created for, and a share of the cluster
to all nodes that the profile knows. Input on a terminal is
hidden.

With several servers, the result is printed for each server. If a server is unreachable
or refuses the request, the other servers are still unsealed, and the exit code is not
0.

Exits with 3 if the secret is wrong. The node counts and slows down failed attempts.

Example:
  gatehouse unseal --share-file -`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.file, "file", false, "let the node try its key files")
			fs.BoolVar(&o.hsm, "hsm", false, "let the node ask its HSM")
			fs.StringVar(&o.passphraseFile, "passphrase-file", "", "read the passphrase from this `FILE` (- is stdin)")
			fs.StringVar(&o.shareFile, "share-file", "", "read the share from this `FILE` (- is stdin)")
		},
		Run: o.runUnseal,
	}}
}

type sealOptions struct {
	file, hsm                 bool
	passphraseFile, shareFile string
}

func runSeal(ctx context.Context, c *cli.Call, _ []string) error {
	servers, err := c.Node.NamedServers()
	if err != nil {
		return err
	}
	return seal(ctx, c, servers)
}

func runSealStatus(ctx context.Context, c *cli.Call, _ []string) error {
	servers, err := c.Node.NamedServers()
	if err != nil {
		return err
	}
	return callSealOnServers(ctx, c, servers, (*client.Client).SealStatus)
}

func runSealRemove(ctx context.Context, c *cli.Call, args []string) error {
	servers, err := c.Node.NamedServers()
	if err != nil {
		return err
	}
	if len(servers) > 1 {
		if servers, _, err = findSlotServers(ctx, servers, args[0]); err != nil {
			return err
		}
	}
	left, err := servers[0].RemoveSlot(ctx, args[0])
	return cli.Finish(c, left, err, describeSeal)
}

func (o *sealOptions) runPolicy(ctx context.Context, c *cli.Call, _ []string) error {
	if !c.IsSet("require-hsm") {
		return cli.Usagef("requires --require-hsm or --require-hsm=false; 'gatehouse seal status' shows the policy")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Seal, error) {
		return n.SetSealPolicy(ctx, api.SealPolicy{RequireHsm: o.hsm})
	},
		func(*api.Seal) string {
			if !o.hsm {
				return "Nodes may have key files again. Their slots stay as they are.\n"
			}
			return "Every node must have an HSM, and now replaces its key files. 'gatehouse cluster status' names those that have not.\n"
		})
}

func describePINReset(*api.Seal) string {
	return "HSM logins are allowed again. Nodes whose PIN file was written after the last wrong PIN try within a minute.\n"
}

func (o *sealOptions) runUnseal(ctx context.Context, c *cli.Call, _ []string) error {
	given := 0
	for _, one := range []bool{o.file, o.hsm, o.passphraseFile != "", o.shareFile != ""} {
		if one {
			given++
		}
	}
	if given != 1 {
		return cli.Usagef("requires one of --file, --hsm, --passphrase-file FILE and --share-file FILE")
	}
	servers, err := c.Node.NamedServers()
	if err != nil {
		return err
	}
	r := api.UnsealRequest{File: cli.NonZero(o.file), Hsm: cli.NonZero(o.hsm)}
	if !o.file && !o.hsm {
		name, what, to := o.passphraseFile, "passphrase", &r.Passphrase
		if o.shareFile != "" {
			name, what, to = o.shareFile, "share", &r.Share
		}
		text, err := cli.ReadSecret(ctx, c, name, what, false)
		if err != nil {
			return err
		}
		*to = &text
	}
	if r.Share != nil {
		if servers, err = o.serversForShare(ctx, c, servers, *r.Share); err != nil {
			return err
		}
	}
	return changeSeal(ctx, c, servers, false, func(n *client.Client, ctx context.Context) (*api.Seal, error) { return n.Unseal(ctx, r) })
}

// serversForShare returns the named server that a share is for. The cluster's shares are for all nodes of the profile,
// unless --server names some.
func (o *sealOptions) serversForShare(ctx context.Context, c *cli.Call, named []cli.Server, share string) (_ []cli.Server, err error) {
	all := named
	if c.Node.KeyFile != "-" { // as released, a key from stdin goes only to the named servers
		if all, err = c.Node.AllServers(); err != nil || len(all) == 1 {
			return named, err
		}
	}
	slot, err := keys.ShareSlot(share)
	if err != nil {
		return nil, &cli.InputError{File: o.shareFile, Err: err}
	}
	if found, cluster, _ := findSlotServers(ctx, all, slot); cluster {
		return found, nil
	}
	if len(named) > 1 {
		named, _, err = findSlotServers(ctx, named, slot)
	}
	return named, err
}

func describeSeal(s *api.Seal) string {
	var w cli.Text
	w.WriteString(map[bool]string{true: "Sealed", false: "Open"}[s.Sealed] + "\n")
	if s.Sealed && s.SharesNeeded != nil {
		w.Fieldf("shares", "%d of %d given", cli.ValueOr(s.SharesGiven, 0), *s.SharesNeeded)
	}
	for _, slot := range s.Slots {
		w.Field("slot", describeSlot(slot))
	}
	w.FieldIf(cli.ValueOr(s.Manual, false), "note", "an operator sealed the node, so it waits for 'gatehouse unseal --hsm'")
	w.FieldIf(cli.ValueOr(s.HsmRequired, false), "policy", "every node must have an HSM")
	if h := s.Hsm; h != nil {
		w.FieldIf(h.Token != "", "HSM", "token %q, %s", h.Token, cli.Plural(h.FailedLogins, "failed login"))
		w.Optional("problem", h.Problem)
	}
	w.Optional("warning", s.Warning)
	return w.String()
}

func describeSlot(s api.SealSlot) string {
	text := fmt.Sprintf("%s, %s, since %s", s.Id, s.Kind, cli.FormatTime(s.CreatedAt))
	if s.Path != nil {
		text += ", " + *s.Path
	}
	if s.Problem != nil {
		text += ", FAILING: " + *s.Problem
	}
	if s.HsmKey != nil {
		text += fmt.Sprintf(", key %q in token %q", *s.HsmKey, cli.ValueOr(s.HsmToken, ""))
	}
	if s.Threshold != nil && s.Shares != nil {
		text += fmt.Sprintf(", %d of %d shares", *s.Threshold, *s.Shares)
	}
	if cli.ValueOr(s.Cluster, false) {
		text += ", for every node"
	}
	return text
}

type sealAddOptions struct {
	path, passphrase, hsmKey string
	threshold, shares        int
	cluster                  bool
}

func (s *sealAddOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if err := cli.CheckArgs(args, "KIND: file, passphrase, shamir or hsm"); err != nil {
		return err
	}
	kind := api.SealSlotKind(args[0])
	file, passphrase, shamir := s.path != "", s.passphrase != "", s.threshold != 0 || s.shares != 0
	switch {
	case !kind.Valid():
		return cli.Usagef("unknown kind of slot %q; use file, passphrase, shamir or hsm", args[0])
	case kind == api.SealSlotKindHsm && (file || passphrase || shamir), kind != api.SealSlotKindHsm && s.hsmKey != "":
		return cli.Usagef("hsm takes --hsm-key LABEL and nothing else, and no other kind takes that flag")
	case s.cluster && kind != api.SealSlotKindShamir:
		return cli.Usagef("only shamir takes --cluster")
	case kind == api.SealSlotKindFile && (!file || passphrase || shamir):
		return cli.Usagef("file needs --path PATH and nothing else")
	case kind == api.SealSlotKindPassphrase && (file || shamir):
		return cli.Usagef("passphrase takes --passphrase-file FILE and nothing else")
	case kind == api.SealSlotKindShamir && (file || passphrase || s.threshold < 2 || s.shares < s.threshold):
		return cli.Usagef("shamir needs --threshold K and --shares N, with 2 ≤ K ≤ N, and nothing else")
	}
	r := api.SlotRequest{Kind: kind, HsmKey: cli.NonZero(s.hsmKey), Cluster: cli.NonZero(s.cluster)}
	switch kind {
	case api.SealSlotKindFile:
		r.Path = &s.path
	case api.SealSlotKindPassphrase:
		text, err := cli.ReadSecret(ctx, c, cmp.Or(s.passphrase, "-"), "new passphrase", true)
		if err != nil {
			return err
		}
		if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
			fmt.Fprintln(c.Err, "The passphrase is neither UTF-8 nor UTF-16, so it cannot be typed: keep its file, or add a slot from a file in UTF-8.")
		}
		r.Passphrase = &text
	case api.SealSlotKindShamir:
		r.Threshold, r.Shares = &s.threshold, &s.shares
	}
	n, err := s.slotServer(c)
	if err != nil {
		return err
	}
	added, err := n.AddSlot(ctx, r)
	advice := ""
	if err == nil && kind == api.SealSlotKindHsm {
		if seal, err := n.SealStatus(ctx); err == nil { // the slot is added, with or without advice
			advice = adviseOnHSMSlot(seal.Slots)
		}
	}
	return cli.Finish(c, added, err, func(a *api.SlotAdded) string { return describeAddedSlot(a, n.Host()) + advice })
}

// slotServer returns a client for the server that gets the slot. It fails over only for the cluster's shares, because
// another node would get a slot of its own unnoticed.
func (s *sealAddOptions) slotServer(c *cli.Call) (*client.Client, error) {
	if s.cluster {
		return c.Node.Client()
	}
	servers, err := c.Node.NamedServers()
	if err != nil {
		return nil, err
	}
	return servers[0].Client, nil
}

// adviseOnHSMSlot says what is left to do on a node with an HSM slot.
func adviseOnHSMSlot(slots []api.SealSlot) (advice string) {
	if !slices.ContainsFunc(slots, func(s api.SealSlot) bool {
		return s.Kind == api.SealSlotKindPassphrase || s.Kind == api.SealSlotKindShamir
	}) {
		advice = "\nAdd a passphrase or shares for emergencies: see 'gatehouse seal add --help'.\n"
	}
	for _, s := range slots {
		if s.Kind == api.SealSlotKindFile {
			advice += "\nWhile the node also has a file slot, the HSM protects nothing: run 'gatehouse seal remove " + s.Id + "'.\n"
		}
	}
	return advice
}

func describeAddedSlot(a *api.SlotAdded, host string) string {
	var w cli.Text
	if cli.ValueOr(a.Slot.Cluster, false) {
		host = "every node"
	}
	w.Printf("Slot added to %s\n", host)
	w.Field("slot", describeSlot(a.Slot))
	w.Each("share", cli.ValueOr(a.Shares, nil))
	if a.Shares != nil {
		w.WriteString("\nThe shares are shown only once. Give one to each holder.\n")
	}
	return w.String()
}
