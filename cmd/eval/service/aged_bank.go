package service

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/screening/synthetic"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/textfile"
)

// This file gives a tenant a past, through the API and the command line.

const (
	// sanctionsList sorts after pepList, as the published ones do.
	sanctionsList, pepList = "un", "peps"
	// firstSanctions is about the size of the UN's list, and newSanctions that of a busy day.
	firstSanctions, newSanctions = 1000, 20
	// One customer in each of these numbers comes with a photograph, is in a second file, is erased, or is verified twice.
	photographedOneIn, repeatedOneIn, erasedOneIn, verifiedOneIn = 1000, 20, 200, 20_000
)

// agedTenant is a tenant of an aged bank, with two compliance officers.
type agedTenant struct {
	node     *rig.Node
	program  string
	people   *synthetic.Generator
	officer  *client.Client
	profiles [2]string

	sanctions []byte   // the list's latest file
	customers []string // their rows
}

// newAgedTenant creates the officers, and activates a sanctions list.
func newAgedTenant(ctx context.Context, n *rig.Node, program string, admin *client.Client, seed uint64) (t *agedTenant, err error) {
	t = &agedTenant{node: n, program: program, sanctions: []byte("id,type,name,birth_date,category\n")}
	if t.people, err = synthetic.New(seed); err != nil {
		return nil, err
	}
	for i := range t.profiles {
		made, err := admin.CreateClient(ctx, "", api.ClientRequest{Name: fmt.Sprint("officer ", i+1), Roles: []api.Role{"compliance"}})
		if err != nil {
			return nil, err
		}
		t.profiles[i] = filepath.Join(n.Dir(), made.Client.Id+".json")
		t.officer, err = n.Client(*made.Key)
		if err := errors.Join(err, n.SaveProfile(t.profiles[i], *made.Key)); err != nil {
			return nil, err
		}
	}

	for range firstSanctions {
		t.sanction(t.stranger())
	}
	_, err = t.publish(ctx, sanctionsList, memoryFile("sanctions.csv", t.sanctions))
	return t, err
}

func memoryFile(name string, content []byte) *client.File {
	return &client.File{Name: name, Body: io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))}
}

// stranger returns the name and the date of birth of a new person, as two cells.
func (t *agedTenant) stranger() string {
	p := t.people.Person()
	return p.Name() + "," + p.Birth.String()
}

func (t *agedTenant) sanction(person string) {
	t.sanctions = fmt.Appendf(t.sanctions, "s-%d,person,%s,sanctions\n", len(t.sanctions), person)
}

// monitor adds n customers from a file. Some are in a second file too, and some are erased.
func (t *agedTenant) monitor(ctx context.Context, n int) error {
	for range n {
		t.customers = append(t.customers, t.stranger())
	}
	subjects, err := t.screenFile(ctx, n)
	if err != nil {
		return err
	}
	if _, err := t.screenFile(ctx, n/repeatedOneIn); err != nil {
		return err
	}

	for i := erasedOneIn / 2; i < len(subjects); i += erasedOneIn {
		if subjects[i] == "" { // it has an alert
			continue
		}
		if _, err := t.officer.EraseSubject(ctx, subjects[i], api.ErasureReasonError); err != nil {
			return fmt.Errorf("erasing a customer: %w", err)
		}
	}
	return nil
}

// screenFile sends the first n customers, and returns the subjects of those who have no case.
func (t *agedTenant) screenFile(ctx context.Context, n int) (subjects []string, err error) {
	file := []byte("reference,name,birth_date\n")
	for i, person := range t.customers[:n] {
		file = fmt.Appendf(file, "c-%d,%s\n", i, person)
	}
	var result bytes.Buffer
	if _, err := t.officer.ScreenFile(ctx, memoryFile("customers.csv", file), client.FileScreening{Monitor: true}, &result); err != nil {
		return nil, err
	}

	rows, err := csv.NewReader(bytes.NewReader(textfile.Decode(result.Bytes()))).ReadAll()
	if err != nil {
		return nil, err
	}
	subject, opened := slices.Index(rows[0], "subject"), slices.Index(rows[0], "case")
	if subject < 0 || opened < 0 {
		return nil, fmt.Errorf("the result of a file has the columns %q, and lacks subject or case", rows[0])
	}
	for _, row := range rows[1:] {
		if row[opened] != "" {
			row[subject] = ""
		}
		subjects = append(subjects, row[subject])
	}
	return subjects, nil
}

// importPhotographs imports a customer with each picture, as two officers do.
func (t *agedTenant) importPhotographs(ctx context.Context, dir string, pictures []string) error {
	file := []byte("reference,name,birth_date,selfie\n")
	for i, picture := range pictures {
		file = fmt.Appendf(file, "p-%d,%s,%s\n", i, t.stranger(), picture)
	}
	path := filepath.Join(t.node.Dir(), "photographed.csv")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		return err
	}

	run := func(profile string, step ...string) error {
		args := []string{"customers", "import", path, "--pictures", dir, "--out", path + ".out", "--profile", profile}
		return process.Run(ctx, nil, t.program, append(args, step...)...)
	}
	if err := run(t.profiles[0], "--legal-basis", "legal_obligation"); err != nil {
		return err
	}
	return run(t.profiles[1], "--approve")
}

// verifyTwice lets n customers be verified, and return.
func verifyTwice(ctx context.Context, node *rig.Node, n int, in measurement.Evidence) error {
	for i := range 2 * n {
		if _, err := node.Verify(ctx, fmt.Sprint("v-", i/2), in); err != nil {
			return err
		}
	}
	return nil
}

// stage imports a version of a list, and returns the function that activates it.
func (t *agedTenant) stage(ctx context.Context, name string, file *client.File) (activate func() error, err error) {
	l, err := t.officer.ImportList(ctx, "", name, nil, file)
	if err != nil {
		return nil, err
	}
	return func() error {
		_, err := t.officer.ActivateList(ctx, "", name, l.Waiting.Id)
		return err
	}, nil
}

func (t *agedTenant) stagePath(ctx context.Context, name, path string) (activate func() error, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return t.stage(ctx, name, &client.File{Name: filepath.Base(path), Body: io.NewSectionReader(f, 0, info.Size())})
}

func (t *agedTenant) publish(ctx context.Context, name string, file *client.File) (*api.ScreeningRepeat, error) {
	activate, err := t.stage(ctx, name, file)
	if err == nil {
		err = activate()
	}
	if err != nil {
		return nil, err
	}
	return t.awaitRun(ctx, name, isFinished)
}

// stageSanctions stages a day's new sanctions. One of them is a late customer, and the job that it returns fails without that hit.
func (t *agedTenant) stageSanctions(ctx context.Context) (job func() error, err error) {
	last := len(t.customers) - 1
	t.sanction(t.customers[last])
	t.customers = t.customers[:last]
	for range newSanctions - 1 {
		t.sanction(t.stranger())
	}

	activate, err := t.stage(ctx, sanctionsList, memoryFile("sanctions.csv", t.sanctions))
	return func() error {
		if err := activate(); err != nil {
			return err
		}
		run, err := t.awaitRun(ctx, sanctionsList, isFinished)
		if err == nil && run.Hits == 0 {
			return errors.New("the newly sanctioned customer has no alert")
		}
		return err
	}, err
}

func isFinished(r *api.ScreeningRepeat) bool { return r.FinishedAt != nil }

// awaitRun waits until the rescreening for a list is far enough.
func (t *agedTenant) awaitRun(ctx context.Context, name string, isFar func(*api.ScreeningRepeat) bool) (run *api.ScreeningRepeat, err error) {
	err = await(ctx, t.node.Node, "the rescreening for "+name, func() (bool, error) {
		all, err := t.officer.Lists(ctx)
		if err != nil {
			return false, err
		}
		run = all.Lists[slices.IndexFunc(all.Lists, func(l api.ScreeningList) bool { return l.Name == name })].Repeat
		return isFar(run), nil
	})
	return run, err
}
