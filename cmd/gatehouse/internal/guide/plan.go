package guide

import (
	"cmp"
	"context"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/kyc"
)

// maxPlan is a hundred times the size of a plan.
const maxPlan = 64 << 10

// plan holds the answers from a file.
type plan struct {
	Organisation        string `json:"organisation"`
	Administrator       string `json:"administrator"`
	SecondAdministrator string `json:"second_administrator"`
	Officer             string `json:"officer"`
	KeyFile             string `json:"key_file"`
	Shares              struct {
		Threshold int `json:"threshold"`
		Holders   int `json:"holders"`
	} `json:"shares"`
	Backup struct {
		To               string `json:"to"`
		KeysTo           string `json:"keys_to"`
		SecretFile       string `json:"secret_file"`
		StoreCredentials string `json:"store_credentials"`
		StoreCA          string `json:"store_ca"`
	} `json:"backup"`
	Retention struct {
		Pictures  string `json:"pictures"`
		Templates string `json:"templates"`
		Results   string `json:"results"`
	} `json:"retention"`
	SanctionsList    []string `json:"sanctions_list"`
	ScreensElsewhere bool     `json:"screens_elsewhere"`
	VouchingKey      string   `json:"vouching_key"`
}

// readPlan reads the file that args name, or checks that somebody can be asked.
func (g *guide) readPlan(args []string) error {
	if len(args) == 0 {
		if !cli.HasTerminal() {
			return cli.Usagef("requires a terminal for its questions, or a FILE with the answers")
		}
		return nil
	}

	g.file = args[0]
	text, err := cli.ReadText(g.file, maxPlan)
	if err != nil {
		return err
	}
	d := strictyaml.Read(text, &g.plan)
	if d.IsReadable() && g.plan.ScreensElsewhere && len(g.plan.SanctionsList) > 0 {
		d.AddMistake("screens_elsewhere", "choose either sanctions_list or screens_elsewhere")
	}
	periods := g.plan.Retention
	for _, p := range [][2]string{{"pictures", periods.Pictures}, {"templates", periods.Templates}, {"results", periods.Results}} {
		if _, err := kyc.ParsePeriod(p[1]); p[1] != "" && err != nil {
			d.AddMistake("retention."+p[0], "%v", err)
		}
	}
	if err := d.Err(); err != nil {
		return &cli.InputError{File: g.file, Err: err}
	}
	return nil
}

// question is one thing that a step needs to know.
type question struct {
	answer    *string // holds the file's answer, if any, and gets the final one
	member    string  // of the file, or the flag
	text      string
	otherwise string // the answer if none is given
	optional  bool
}

// ask completes the answers. A person is asked until each required one is given.
func (g *guide) ask(ctx context.Context, all ...question) (err error) {
	for _, q := range all {
		for *q.answer == "" {
			typed := ""
			if g.file == "" {
				if typed, err = cli.Prompt(ctx, g.call, q.text, q.otherwise); err != nil {
					return err
				}
			}
			*q.answer = cmp.Or(typed, q.otherwise)
			if q.optional {
				break
			}
			if *q.answer == "" && g.file != "" {
				return cli.Refusef(g.file, "%s is missing; see 'gatehouse help setup live'", q.member)
			}
		}
	}
	return nil
}
