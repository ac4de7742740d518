package accuracy

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os/exec"
	"path"
	"strings"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/document"
)

const mrzSpecimensDir = "documents/world"

func mrzSpecimenFigures() []figure.Figure {
	all := []figure.Figure{
		figure.Goal("mrz_specimens_right", "ratio", 3, ">=", 0.94), figure.Info("mrz_specimens_held_out_right", "ratio", 3),
		figure.Goal("mrz_specimens_trusted_wrong", "specimens", 0, "<=", 0),
	}
	for _, p := range mrzPeers() {
		all = append(all, figure.Info("mrz_specimens_right_"+p.Name, "ratio", 3))
	}
	return all
}

// mrzSpecimen is a public specimen with an MRZ.
type mrzSpecimen struct {
	file    string
	truth   [5]string // in the order of peerReading.Fields
	heldOut bool      // the file's number is odd: nothing is tuned on it
}

func (e *evaluation) listMRZSpecimens() (all []mrzSpecimen, err error) {
	rows, err := readCSV(e.path(path.Join(mrzSpecimensDir, "truth.csv")), 12)
	for _, r := range rows {
		switch kind, _, _ := strings.Cut(r[0], "_"); kind {
		case "passport", "visa", "permit", "id-back", "id-both":
			name := strings.TrimSuffix(r[0], path.Ext(r[0]))
			all = append(all, mrzSpecimen{path.Join(mrzSpecimensDir, r[0]), [5]string(r[3:8]), strings.ContainsAny(name[len(name)-1:], "13579")})
		}
	}
	return all, err
}

// isReadAs reports whether fields has every value that the specimen has. A date may lack its century, which not
// every program gives.
func (s mrzSpecimen) isReadAs(fields [5]string) bool {
	for i, want := range s.truth {
		got := strings.Join(strings.Fields(strings.ReplaceAll(fields[i], "<", " ")), " ")
		if day, err := time.Parse(time.DateOnly, want); want != "" && got != want && (err != nil || got != day.Format("060102")) {
			return false
		}
	}
	return true
}

// mrzSpecimens reads the public specimens that have an MRZ, with Gatehouse and with its peers.
func (e *evaluation) mrzSpecimens(ctx context.Context) error {
	all, err := e.listMRZSpecimens()
	if err != nil {
		return err
	}
	t := figure.Table{Title: "Public specimens with an MRZ",
		Head: []string{"program", "all fields right", "of those used for tuning", "of those held out", "trusted", "trusted and wrong", "median CPU ms"},
		Note: "Passports, cards, permits and a visa; some are printed with wrong check digits. The fields are the names, the date of birth, the number\n" +
			"and the expiry (model-labelled). Gatehouse also compares the printed text, which is most of its time. For the others, trusted means that\n" +
			"they call the MRZ valid. fastmrz's package lacks its Tesseract model: unless that is installed, the English one stands in, which understates it."}
	ours, files := make([]peerReading, len(all)), make([]string, len(all))
	for i, s := range all {
		files[i] = s.file
		if ours[i], err = e.readMRZSpecimen(ctx, s.file); err != nil {
			return err
		}
		if e.verbose && !s.heldOut && !s.isReadAs(ours[i].Fields) {
			fmt.Fprintf(e.Out, "%s\n  truth  %q\n  read   %q\n", s.file, s.truth, ours[i].Fields)
		}
	}
	right, heldOut, wrong := addMRZSpecimenRow(&t, "gatehouse", all, ours)
	e.Measure("mrz_specimens_right", right)
	e.Measure("mrz_specimens_held_out_right", heldOut)
	e.Measure("mrz_specimens_trusted_wrong", float64(wrong))
	missing := ""
	for _, p := range mrzPeers() {
		read, why, err := p.read(ctx, e, files)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case why != "":
			fmt.Fprintf(e.Progress, "%s is skipped: %s: %v\n", p.Name, why, err)
			missing = why
		default:
			right, _, _ := addMRZSpecimenRow(&t, p.Packages[0], all, read)
			e.Measure("mrz_specimens_right_"+p.Name, right)
		}
	}
	if missing != "" {
		e.Skip(missing)
	}
	e.Table(t)
	return nil
}

func (e *evaluation) readMRZSpecimen(ctx context.Context, file string) (out peerReading, err error) {
	out.CPU, err = rig.Cost(func() error {
		p, err := e.open(ctx, file)
		if err != nil {
			return err
		}
		d, err := e.engine.Documents.Read(ctx, p, document.Options{Today: time.Now(), Text: document.TextCompared})
		if err != nil {
			return err
		}
		for i, name := range document.PrintedFields() {
			out.Fields[i] = d.Fields[name].Value
		}
		out.Trusted = d.Trusted
		return nil
	})
	return out, err
}

// addMRZSpecimenRow adds one program's results to t. It returns the share that is right of all specimens and of
// those held out, and the number that is trusted and wrong.
func addMRZSpecimenRow(t *figure.Table, name string, all []mrzSpecimen, read []peerReading) (right, heldOutRight float64, wrong int) {
	var sum, heldOut tally
	var cpu []float64
	for i, s := range all {
		o := outcome{found: true, right: s.isReadAs(read[i].Fields), trusted: read[i].Trusted}
		if sum.add(o); s.heldOut {
			heldOut.add(o)
		}
		cpu = append(cpu, read[i].CPU)
	}
	of := func(n, total int) string { return fmt.Sprintf("%d of %d", n, total) }
	t.Add(name, of(sum.right, sum.found), of(sum.right-heldOut.right, sum.found-heldOut.found), of(heldOut.right, heldOut.found),
		fmt.Sprint(sum.trusted), fmt.Sprint(sum.trustedWrong), fmt.Sprintf("%.0f", figure.Median(cpu)))
	return float64(sum.right) / float64(max(sum.found, 1)), float64(heldOut.right) / float64(max(heldOut.found, 1)), sum.trustedWrong
}

//go:embed peers.py
var peersScript string

// peer is another document reader to compare with. It needs Tesseract.
type peer struct{ rig.Python }

// mrzPeers returns the programs that find an MRZ and parse its fields.
func mrzPeers() []peer {
	return []peer{
		{rig.Python{Name: "passporteye", Packages: []string{"passporteye==2.2.2", "pytesseract==0.3.13", "scikit-image==0.26.0"}}},
		{rig.Python{Name: "fastmrz", Packages: []string{"fastmrz==2.1.2", "pytesseract==0.3.13", "opencv-python-headless==5.1.0.95"}}},
	}
}

// peerReading is a program's output for one picture.
type peerReading struct {
	// Fields holds the surname, the given names, the date of birth, the number and the expiry, if the program parses them.
	Fields [5]string `json:"fields"`
	// Trusted is true if the program vouches for its reading.
	Trusted bool    `json:"trusted"`
	CPU     float64 `json:"cpu_ms"`
}

// read installs the peer if necessary, and runs it. why names what is missing, and err has the details.
func (p *peer) read(ctx context.Context, e *evaluation, all []string) (read []peerReading, why string, err error) {
	if _, err := exec.LookPath("tesseract"); err != nil {
		return nil, "no-tesseract", err
	}
	interpreter, why, err := p.Install(ctx, e.Progress)
	if err != nil {
		return nil, why, err
	}
	args := []string{"-c", peersScript, p.Name}
	for _, file := range all {
		args = append(args, e.path(file))
	}
	fmt.Fprintf(e.Progress, "%s reads %d photographs\n", p.Name, len(all))
	out, err := rig.Output(ctx, interpreter, args...)
	if err != nil {
		return nil, "failed", err
	}
	for line := range bytes.Lines(out) {
		var one peerReading
		if json.Unmarshal(line, &one) == nil { // the program may print other lines too
			read = append(read, one)
		}
	}
	if len(read) != len(all) {
		return nil, "failed", fmt.Errorf("%d readings of %d", len(read), len(all))
	}
	return read, "", nil
}
