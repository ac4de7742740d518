package local

import (
	"errors"
	"flag"
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// ExpectedManual is the part of the manual that the commands with ExpectedFlags share.
const ExpectedManual = `--expected-name and --expected-birth-date specify the expected document holder. A
mismatch sends the verification to review. The comparison ignores name order,
diacritics, transliteration and a missing middle name. Other users of this computer can
see your command line. To keep the values private, use --expected-file, with the name
on the first line and the date on the second. Either line may be empty.`

// maxExpectedFile is the size limit of --expected-file, enough for the longest name in any script.
const maxExpectedFile = 1 << 10

// ExpectedFlags holds the expected name and date of birth of the document holder.
type ExpectedFlags struct {
	given measurement.ExpectedIdentity
	file  string
}

func (e *ExpectedFlags) Define(fs *flag.FlagSet) {
	// An empty value is refused, so that a script's unset variable cannot skip the comparison.
	into := func(to *string) func(string) error {
		return func(s string) error {
			if *to = s; s == "" {
				return errors.New("the value is empty; give a value or leave the flag out")
			}
			return nil
		}
	}
	fs.Func("expected-name", "full `NAME` that the document should have", into(&e.given.Name))
	fs.Func("expected-birth-date", "`DATE` of birth that the document should have, such as 1974-08-12", into(&e.given.Birth))
	fs.Func("expected-file", "read the expected name and date of birth from this `FILE` (- is stdin)", into(&e.file))
}

// Read returns the validated expected identity from the flags or the file.
func (e *ExpectedFlags) Read(now time.Time) (measurement.ExpectedIdentity, error) {
	if e.file == "" {
		if err := checkExpected(e.given, now); err != nil {
			return e.given, cli.Usagef("%w", err)
		}
		return e.given, nil
	}
	if e.given != (measurement.ExpectedIdentity{}) {
		return e.given, cli.Usagef("use either --expected-file or --expected-name and --expected-birth-date")
	}
	b, err := cli.ReadText(e.file, maxExpectedFile)
	if err != nil {
		return e.given, err
	}
	name, birth, _ := strings.Cut(string(b), "\n")
	expected := measurement.ExpectedIdentity{Name: strings.TrimSpace(name), Birth: strings.TrimSpace(birth)}
	if expected == (measurement.ExpectedIdentity{}) {
		return expected, cli.Refusef(e.file,
			"the file is empty; write the name on the first line and the date of birth on the second")
	}
	if err := checkExpected(expected, now); err != nil {
		return expected, &cli.InputError{File: e.file, Err: err}
	}
	return expected, nil
}

func checkExpected(e measurement.ExpectedIdentity, now time.Time) error {
	if e.Name != "" {
		if err := measurement.CheckExpectedName(e.Name); err != nil {
			return err
		}
	}
	if e.Birth != "" {
		return measurement.CheckExpectedBirth(e.Birth, now)
	}
	return nil
}
