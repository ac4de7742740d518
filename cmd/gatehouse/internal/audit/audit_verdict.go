package audit

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

// verdictOutput is the printed form of a bundle verdict.
type verdictOutput struct {
	File string `json:"file"`
	*bundle.Verdict
	Next          string `json:"next,omitempty"`           // what to do about the finding
	State         string `json:"state,omitempty"`          // state file that was written
	DisclosedFile string `json:"disclosed_file,omitempty"` // disclosure file that was written
	EvidenceFile  string `json:"evidence_file,omitempty"`  // fork evidence file that was written

	// These shadow the verdict's fields, so that the JSON names match other commands.
	End       *checkpointOutput `json:"end,omitempty"`
	SystemEnd *checkpointOutput `json:"system_end,omitempty"`
}

// checkpointOutput is a log checkpoint with its signers.
type checkpointOutput struct {
	Origin   string              `json:"origin"`
	Size     int64               `json:"size"`
	Root     tlog.Hash           `json:"root"`
	Keys     []string            `json:"keys"`
	Cosigned []trust.Cosignature `json:"cosigned"`
	Unknown  []string            `json:"unknown_keys,omitempty"`
}

func newCheckpointOutput(v *trust.VerifiedCheckpoint) *checkpointOutput {
	if v == nil {
		return nil
	}
	h := &checkpointOutput{v.Origin, v.Size, v.Root, v.Keys, v.Cosigned, v.Unknown}
	if h.Cosigned == nil {
		h.Cosigned = []trust.Cosignature{}
	}
	return h
}

func newVerdictOutput(file string, v *bundle.Verdict) *verdictOutput {
	return &verdictOutput{File: file, Verdict: v, End: newCheckpointOutput(v.End), SystemEnd: newCheckpointOutput(v.SystemEnd)}
}

func (a *verdictOutput) describe() string {
	var w strings.Builder
	if a.Good {
		fmt.Fprintf(&w, "Good: %s of the log, none missing, none altered, in order\n\n", cli.Plural(int(a.Leaves), "record"))
		a.writeDetails(&w)
		a.writeList(&w, "What this does not prove:", a.Notes)
		return w.String()
	}
	f := a.Finding
	fmt.Fprintf(&w, "NOT GOOD: code %d, at step %s\n\n", f.Code, f.Step)
	cli.WriteField(&w, "finding", f.Detail)
	if f.Leaf != nil {
		cli.WriteField(&w, "record", fmt.Sprint(*f.Leaf))
	}
	if a.Origin != "" {
		cli.WriteField(&w, "log", a.Origin)
		cli.WriteField(&w, "range", fmt.Sprintf("from size %d to %d", a.From, a.To))
	}
	if a.EvidenceFile != "" {
		cli.WriteField(&w, "evidence", a.EvidenceFile)
	}
	fmt.Fprintf(&w, "\n%s\n", f.Meaning)
	if a.Next != "" {
		fmt.Fprintf(&w, "What to do: %s\n", cli.OneLine(a.Next))
	}
	w.WriteString("The state file was not updated.\n")
	return w.String()
}

func (a *verdictOutput) writeDetails(w *strings.Builder) {
	cli.WriteField(w, "log", a.Origin)
	cli.WriteField(w, "range", fmt.Sprintf("from size %d to %d", a.From, a.To))
	if a.Leaves > 0 {
		cli.WriteField(w, "times", cli.FormatTime(time.Unix(0, int64(a.FirstTime)))+" to "+cli.FormatTime(time.Unix(0, int64(a.LastTime))))
	}
	cli.WriteField(w, "root", a.Root.String())
	cli.WriteField(w, "signed by", strings.Join(a.End.Keys, ", "))
	for _, k := range a.End.Cosigned {
		cli.WriteField(w, "cosigned by", k.Name+", "+cli.FormatTime(k.At))
	}
	if a.SystemEnd != nil {
		cli.WriteField(w, "anchored in", fmt.Sprintf("%s, at size %d", a.SystemEnd.Origin, a.SystemEnd.Size))
	}
	cli.WriteField(w, "exported", cli.FormatTime(a.Exported))
	if a.Nonce != "" {
		cli.WriteField(w, "nonce", a.Nonce)
	}
	for _, l := range a.Locations {
		cli.WriteField(w, "decided", cli.Plural(int(l.Decisions), "time")+": "+cmp.Or(l.Location.String(), "no location recorded"))
	}
	if a.Elsewhere > 0 {
		cli.WriteField(w, "decided", cli.Plural(int(a.Elsewhere), "time")+": in further locations")
	}
	cli.WriteField(w, "erasures", fmt.Sprint(a.Erasures))
	if a.Disclosed > 0 {
		cli.WriteField(w, "disclosed", cli.Plural(a.Disclosed, "value"))
	}
	if a.DisclosedFile != "" {
		cli.WriteField(w, "written to", a.DisclosedFile)
	}
	if a.State != "" {
		cli.WriteField(w, "state", fmt.Sprintf("%s: the next bundle begins at %d", a.State, a.To))
	}
}

func (a *verdictOutput) writeList(w *strings.Builder, heading string, all []string) {
	if len(all) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s\n", heading)
	for _, n := range all {
		fmt.Fprintf(w, "  - %s\n", cli.OneLine(n))
	}
}

// findingAdvice returns what to do about a failed verification.
func findingAdvice(v *bundle.Verdict, s *auditorState) string {
	switch v.Code {
	case bundle.CodeManifest:
		return "get the file again, and compare its SHA-256 with the one printed by 'audit export'."
	case bundle.CodeSignature, bundle.CodeUnknownKey:
		return "compare the keys in your policy with the output of 'gatehouse audit trust' at the bank, over a different channel than the bundles " +
			"use. Replaced keys stay in the policy, with the log sizes for which they are valid."
	case bundle.CodeQuorum:
		if v.Evidence != nil {
			return "keep the evidence: the log has signed two histories, and the witnesses have not cosigned this one. Anyone who has your policy " +
				"can check it with 'gatehouse audit fork'."
		}
		return "ask the bank whether it has stored the witnesses' signatures, including those for the system log, and has exported the same range " +
			"again since. If so, ask the witnesses why they did not cosign."
	case bundle.CodeStart:
		last, ok := s.memory.LastHead(v.Origin)
		earlier, _ := s.memory.PreviousEpoch(v.Origin)
		switch {
		case ok && last.Size > v.To:
			return fmt.Sprintf("ask the bank how many events its log has. If there are fewer than %d, the log was rolled back: keep your state "+
				"file and this bundle. Otherwise this is an older bundle: ask for the one that starts at %[1]d.", last.Size)
		case s.memory.LaterEpoch(v.Origin) != "":
			return "ask for a bundle of the current epoch. A bundle of a closed epoch must reach its end: 'gatehouse audit export --epoch'."
		case !ok && earlier != "":
			return "ask for the bundle described in the finding. For a closed epoch, create it with 'gatehouse audit export --epoch'."
		case ok:
			return fmt.Sprintf("ask for the bundle that starts where your last one ended: 'gatehouse audit export --from %d'. If the bank cannot "+
				"create it, its log was rolled back: keep your state file.", last.Size)
		}
		return "ask for a bundle from 0, or accept this starting point with --first-use if you have a reason to trust it."
	case bundle.CodeFork:
		if v.Evidence == nil {
			return "keep the bundle and your state file. Restore to your policy the keys that signed what you verified earlier: they are needed " +
				"to create the evidence. Ask for the same range again, and compare with other auditors of this log."
		}
		return "keep the evidence, the bundle and your state file out of the bank's reach. Anyone who has your policy can check the evidence with " +
			"'gatehouse audit fork'."
	case bundle.CodeLoss:
		return fmt.Sprintf("keep this bundle and your state file, which show the loss, and ask the bank for the reason. Once you know it, accept "+
			"the loss with --accept-loss %d.", v.Loss.Seen-v.Loss.Kept)
	case bundle.CodeOrder, bundle.CodeAltered:
		return "keep the bundle and ask for the same range again. If the new bundle fails in the same way, the log at the bank was changed."
	case bundle.CodeTime:
		return "ask the bank about its clocks at that time. To accept a clock that was behind, use --clock-tolerance."
	case bundle.CodeDisclosure:
		return "check that --secret is the key the bank used for the disclosure, then ask for the bundle again."
	case bundle.CodeStale:
		return "ask for an export that starts at the same size and includes your nonce."
	}
	return ""
}

// saveEvidence writes the evidence of a fork to a new file. A failure does not change the verdict; --json
// prints the evidence too.
func (a *verdictOutput) saveEvidence(c *cli.Call, file string) {
	if a.Evidence == nil {
		return
	}
	if file == "" {
		if file = a.File + ".fork.json"; a.File == "-" {
			file = "bundle.fork.json"
		}
	}
	b, err := a.Evidence.Encode()
	if err == nil {
		err = cli.WriteNew(file, b)
	}
	if err != nil {
		fmt.Fprintf(c.Err, "gatehouse: the evidence cannot be written: %s: %s; name another file with --evidence\n",
			cli.OneLine(file), cli.OneLine(cli.UnwrapPathError(err).Error()))
		return
	}
	a.EvidenceFile = file
}
