package auditor

import (
	"fmt"
	"strings"

	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

// advise returns what to do about a failed verification.
func advise(v *bundle.Verdict, state *trust.AuditorState) string {
	switch v.Code {
	case bundle.CodeManifest:
		if v.Packed != "" {
			return "unpack the file, and verify the .ekab file that it contains."
		}
		return "get the file again, and compare its SHA-256 with the one printed by 'audit export'."
	case bundle.CodeSignature, bundle.CodeUnknownKey:
		if earlier, _ := state.PreviousEpoch(v.Origin); v.Code == bundle.CodeUnknownKey && earlier != "" && !isKnown(state, v.Origin) {
			return fmt.Sprintf("the bundle is of %s, a later epoch than %s, as after a restore. Ask the bank for the reason and for its new "+
				"policy, confirm the keys over a different channel than the bundles use, and verify with the same state file.", v.Origin, earlier)
		}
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
		last, ok := state.LastHead(v.Origin)
		earlier, _ := state.PreviousEpoch(v.Origin)
		switch {
		case state.OtherTenant(v.Origin) != "":
			return "verify the bundle with the state file of its own tenant. If it is that tenant's first bundle, start a new state file."
		case ok && last.Size > v.To:
			return fmt.Sprintf("ask the bank how many events its log has. If there are fewer than %d, the log was rolled back: keep your state "+
				"file and this bundle. Otherwise this is an older bundle: ask for the one that starts at %[1]d.", last.Size)
		case state.LaterEpoch(v.Origin) != "":
			return "ask for a bundle of the current epoch. A bundle of a closed epoch must reach its end: 'gatehouse audit export --epoch'."
		case !ok && earlier != "":
			return "ask for the bundle described in the finding. For a closed epoch, create it with 'gatehouse audit export --epoch'."
		case ok:
			return fmt.Sprintf("ask for the bundle that starts where your last one ended: 'gatehouse audit export --from %d'. If the bank cannot "+
				"create it, and its log has no new epoch, the log was rolled back: keep your state file.", last.Size)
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
		return "ask the bank about its clocks at that time. If it has reset a time that was ahead, ask for a bundle that reaches that reset. " +
			"To accept a clock that was behind, use --clock-tolerance."
	case bundle.CodeDisclosure:
		return "check that --secret is the key the bank used for the disclosure, then ask for the bundle again."
	case bundle.CodeDraw:
		return "verify with the request that you gave the bank (--sample). If you did, keep the bundle, and ask for that sample again."
	case bundle.CodeFile:
		return "keep the bundle, read the marked files, and ask the bank what has happened to them."
	case bundle.CodeStale:
		return "ask for an export that starts at the same size and includes your nonce."
	}
	return ""
}

func isKnown(state *trust.AuditorState, origin string) bool {
	_, known := state.LastHead(origin)
	return known
}

// caveats returns what a good verdict does not prove, given what the auditor supplied.
func caveats(v *bundle.Verdict, o *bundle.Options) (all []string) {
	if v.Trial {
		all = append(all, "this is the log of a trial: none of its verifications is a real one")
	}
	if o.State == nil && !v.HasSample {
		all = append(all, "it was not compared with what you verified before: use --state FILE to keep a record")
	}
	if o.Nonce == "" {
		all = append(all, "the bundle may be old and lack recent events: give the bank a nonce before the export, and pass it here with --nonce")
	}
	if len(v.End.Cosigned) == 0 {
		all = append(all, "no witness in your policy has cosigned: the log may show a different history to others")
	}
	if len(v.Names) > 0 {
		all = append(all, "the actors' names are signed, but not logged: they are those that the bank had on file at the export")
	}
	if len(v.End.Unknown) > 0 {
		all = append(all, fmt.Sprintf("it is also signed by %s, which is not in your policy: if that is a new key of the log, add it once you have "+
			"received it over another channel", strings.Join(v.End.Unknown, ", ")))
	}
	return all
}

// proved returns what a good verdict proves. It must be called before the state is updated.
func proved(v *bundle.Verdict, o *bundle.Options) []string {
	all := []string{"a key in your policy has signed the bundle and its checkpoints",
		"every event of the range is present exactly once, in order and unchanged"}
	if isKnown(o.State, v.Origin) && !v.Closed {
		all = append(all, "the log continues the history that you verified before")
	}
	if v.Anchors > 0 {
		all = append(all, "the cluster's system log has recorded this history")
	}
	if v.HasSample {
		all = append(all, "the customers follow from your request and the log at your checkpoint",
			"each file is the one that was logged, or the log shows why it is gone")
	}
	if o.Nonce != "" && v.Nonce != "" {
		all = append(all, "the bundle was exported after the bank received your nonce")
	}
	for _, w := range v.End.Cosigned {
		all = append(all, "the witness "+w.Name+" has seen the same history")
	}
	if v.Disclosed > 0 {
		all = append(all, "the disclosed personal data is the data that was logged")
	}
	return all
}
