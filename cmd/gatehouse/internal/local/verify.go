package local

import (
	"context"
	"errors"
	"flag"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/pack"
	"gatehouse/store/state"
)

func VerifyCommand() cli.Command {
	var o VerifyFiles
	return cli.Command{
		Name: "verify", Summary: "verify a person from a document and a selfie",
		Args: "--document FILE [--document-back FILE] (--selfie FILE [--frame FILE…] | --kind document) [--chip DIR]",
		Manual: `
Reads the document, compares the portrait with the selfie, checks liveness, and decides.
--kind document needs no selfie. It judges only the document, and not who presents it.

On a terminal, it prints the decision as a node names it (APPROVED, RETAKE, REVIEW or
REJECTED), the reasons, the fields and the next step. --signals adds every signal with
its threshold, the false match rate (FMR) of each similarity, and the time of each stage.
A pipe or a file always gets those. There and with --json, the decision is accepted,
review (which includes a retake) or rejected.

The decision follows a fixed set of rules. For the outcome accepted, the MRZ must be
valid and read with certainty, its dates must be plausible, and the document must not
have expired. The selfie must show exactly one live face, and its similarity to the
portrait must reach the model pack's match threshold. The outcome is review if the
similarity lies between the review threshold and the match threshold, or if anything
could not be measured.

Each reason has a class: retake (take the picture again), review (a person must look at
it) or no (a rejection). Each reason also has a text that may be shown to the customer.

The portrait, the MRZ and the printed text must belong to one document, so scan one
document at a time. The front and back may be given in either order. The selfie must
be a picture of the person, not of the document or its portrait.

--frame adds another frame of the same capture, and may be repeated. All frames are
combined into the liveness signal. They must show the same person as the selfie.

The printed surname, given names, date of birth, number and expiry are compared with the
MRZ. Each field is confirmed, conflicting or not found. The outcome is review if a field
conflicts, too few fields are confirmed, the holder is under 18, or the document is a
visa. A low passive liveness score alone never causes a rejection. Note that no check of
a picture can detect a good forgery.

--chip names a directory with the files of the document's chip: EF.SOD, DG1 and DG2. If a
CSCA in --trust certifies them and they agree with the pictured document, the selfie is
compared with the chip's portrait and the assurance is "chip". With an unknown CSCA the
document is checked visually. An altered chip leads to review. A chip that can prove
that it is no copy counts only if it does: add DG14, DG15, the --chip-nonce that you sent
to the chip, and its --chip-response. Only a node can check the other proofs.
Either way, the pictured document must pass its own checks.

` + ExpectedManual + `

A specimen is never accepted: the fictional state UTO, an overprint such as SPECIMEN,
or an all-zero number. --accept-specimens or GATEHOUSE_ACCEPT_SPECIMENS=1 waives this
check and trusts the test CSCA, and the decision says so.
'gatehouse specimen' draws such documents.

Examples:
  gatehouse verify --kind document --document passport.jpg
  gatehouse verify --document passport.jpg --selfie selfie.jpg --json`,
		Flags: func(fs *flag.FlagSet) {
			cli.DefineAcceptSpecimens(fs)
			o.expected.Define(fs)
			o.trust.define(fs)
			fs.StringVar(&o.kind, "kind", state.KindIdentity, "`KIND` of check: identity, or document for one without a selfie")
			fs.BoolVar(&o.signals, "signals", false, "on a terminal, also print every signal and the time of each stage")
			fs.StringVar(&o.Document, "document", "", "`FILE` with a picture of the document's data page or front")
			fs.StringVar(&o.Back, "document-back", "", "`FILE` with a picture of the document's back")
			fs.StringVar(&o.Selfie, "selfie", "", "`FILE` with a picture of the person")
			fs.StringVar(&o.chip.dir, "chip", "", "`DIR` with the files of the document's chip")
			o.chip.defineNonce(fs, "the challenge for the chip's active authentication, as 16 `HEX` digits")
			fs.StringVar(&o.chip.response, "chip-response", "", "`FILE` with the chip's response to the nonce (default: AA.bin in the chip's directory)")
			cli.ListVar(fs, &o.frames, "frame", "`FILE` with another picture of the same capture; may be repeated")
		},
		OwnArgs: true,
		Run:     o.run,
	}
}

type VerifyFiles struct {
	Document, Back, Selfie string
	kind                   string
	signals                bool
	frames                 []string
	expected               ExpectedFlags
	chip                   chipFlags
	trust                  trustFlags
}

func (v *VerifyFiles) run(ctx context.Context, c *cli.Call, args []string) error {
	if err := v.checkUsage(args); err != nil {
		return err
	}
	acceptSpecimens, err := c.AcceptsSpecimens()
	if err != nil {
		return err
	}
	in, err := v.read(ctx)
	if err != nil {
		return err
	}
	trusted, err := v.trust.load(ctx)
	if err != nil {
		return err
	}
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	warnOfStarter(c, e.Pack())
	for _, n := range e.Networks() {
		if n.Model.Task == pack.FaceEmbed { // Their load takes most memory, so it comes before the pictures take theirs.
			go n.Warm() // The verification reports any error.
		}
	}
	verifier := measurement.New(e, rules, time.Now).WithTrust(trusted).WithScope(measurement.Scope{Kind: v.kind})
	if acceptSpecimens {
		verifier = verifier.WithSpecimenWaiver()
	}
	r, err := verifier.Verify(ctx, in)
	if err != nil {
		return v.addFileName(err)
	}

	describe := describeVerification
	if c.Out.IsTerminal() {
		describe = v.summarise
	}
	cli.Show(c, r, describe)
	return nil
}

// checkUsage never infers the kind from a missing selfie, because a script with an empty variable would then approve anybody.
func (v *VerifyFiles) checkUsage(args []string) error {
	lacksDocument := v.Document == "" || len(args) > 0
	switch v.kind {
	case state.KindIdentity:
		if lacksDocument {
			return cli.Usagef("requires --document FILE and --selfie FILE")
		}
		if v.Selfie == "" {
			return cli.Usagef("requires --selfie FILE, or --kind document to judge only the document")
		}
	case state.KindDocument:
		if lacksDocument {
			return cli.Usagef("requires --document FILE, and takes no arguments")
		}
		if v.Selfie != "" || len(v.frames) > 0 {
			return cli.Usagef("--kind document judges no face; leave out --selfie and --frame, or --kind")
		}
	default:
		return cli.Usagef("--kind must be identity or document, not %q", v.kind)
	}
	return nil
}

func (v *VerifyFiles) read(ctx context.Context) (in measurement.Evidence, err error) {
	if in.Expected, err = v.expected.Read(time.Now()); err != nil {
		return in, err
	}
	if in.Chip, err = v.chip.read(ctx); err != nil {
		return in, err
	}
	in.Nonce = v.chip.nonce
	for _, f := range []struct {
		name string
		to   *[]byte
	}{{v.Document, &in.Document}, {v.Back, &in.DocumentBack}, {v.Selfie, &in.Selfie}} {
		if f.name == "" {
			continue
		}
		if *f.to, err = cli.ReadFile(ctx, f.name); err != nil {
			return in, err
		}
	}
	for _, name := range v.frames {
		b, err := cli.ReadFile(ctx, name)
		if err != nil {
			return in, err
		}
		in.Frames = append(in.Frames, b)
	}
	return in, nil
}

// addFileName adds the file's name to the error for a rejected picture.
func (v *VerifyFiles) addFileName(err error) error {
	var in *measurement.InputError
	if !errors.As(err, &in) {
		return err
	}
	file := map[measurement.Input]string{measurement.DocumentFront: v.Document, measurement.DocumentBack: v.Back, measurement.Selfie: v.Selfie}[in.Input]
	if in.Input == measurement.Frame {
		file = v.frames[in.Index]
	}
	return cli.WrapPictureError(file, in.Err)
}
