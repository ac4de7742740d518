package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/client"
	"gatehouse/appliance/ops/health"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// maxChoices is the size of the largest request that a node takes for them.
const maxChoices = 512 << 10

// runPreview prints what finalising would change, and writes the choices to a file unless that exists, as it may have been edited.
func runPreview(ctx context.Context, c *cli.Call, n *client.Client, file string) error {
	preview, err := n.PreviewFinalising(ctx)
	if refused, ok := errors.AsType[*client.Problem](err); ok && refused.Status == http.StatusMethodNotAllowed {
		refused.Detail = "this node runs a release that has no preview"
		refused.Next = "upgrade all nodes first"
	}
	if err != nil {
		return err
	}
	choices, err := readChoices(file)
	isNew := errors.Is(err, fs.ErrNotExist)
	if isNew {
		choices = &api.FinaliseChoices{}
		err = cli.WriteNew(file, []byte(draftChoices(preview)))
	}
	if err != nil {
		return err
	}

	open := countOpen(preview, choices)
	if open > 0 {
		c.Exit = cli.ExitFailure
	}
	var w cli.Text
	w.WriteString(describePreview(preview))
	if isNew {
		w.Printf("\nThe choices are in %s: read and edit them.\n", file)
	} else {
		w.Printf("\n%s exists, and was left as it is.\n", file)
	}
	if open > 0 {
		w.Printf("Finalising would refuse, with %s open.\n", cli.Plural(open, "condition"))
	}
	w.Printf("Then two administrators each run: gatehouse cluster finalise %s\n", file)
	c.Showf(preview, "%s", w.String())
	return nil
}

// countOpen counts the conditions that would prevent finalising with these choices.
func countOpen(p *api.FinalisePreview, choices *api.FinaliseChoices) int {
	if cli.ValueOr(choices.Trial, false) && p.MayBecomeTrial {
		return 0
	}
	screensElsewhere := map[string]bool{}
	for _, t := range cli.ValueOr(choices.Tenants, nil) {
		screensElsewhere[t.Tenant] = cli.ValueOr(t.ScreensElsewhere, false)
	}

	open := len(health.Conditions(p.Conditions).Open())
	for _, t := range p.Tenants {
		for _, item := range health.Conditions(t.Conditions).Open() {
			isChosen := item.Name == health.ScreeningCondition && screensElsewhere[t.Tenant]
			if t.Serves && !isChosen {
				open++
			}
		}
	}
	return open
}

func describePreview(p *api.FinalisePreview) string {
	var w cli.Text
	w.WriteString("The cluster\n")
	for _, item := range p.Conditions {
		w.WriteString(cli.FormatGoLiveItem(item))
	}
	if p.MayBecomeTrial {
		w.WriteString("It has been accepting specimens, so it may become a trial instead, which has no conditions.\n")
	}

	for _, t := range p.Tenants {
		w.Printf("\n%s (%s)\n", cli.OneLine(t.Organisation), t.Tenant)
		if !t.Serves {
			w.WriteString("It serves nobody now, so it can meet its conditions after finalising.\n")
		}
		for _, item := range t.Conditions {
			w.WriteString(cli.FormatGoLiveItem(item))
		}
		w.Printf("Since %s, the rules have approved %s with a selfie.\n", p.Since.Format(time.DateOnly), cli.Plural(t.Approved, "session"))
		if t.ToReview > 0 {
			w.Printf("  %d would have gone to review, because nobody claims that the customer was there: send capture links\n", t.ToReview)
		}
		for _, key := range t.Keys {
			w.Printf("  %d would have gone to review unless the key %s (%s) may vouch\n", key.Claimed, key.Client, cli.OneLine(key.Name))
			if key.Remote > 0 {
				w.Printf("    WARNING: %s\n", remoteWarning(key))
			}
		}
		for _, warning := range t.Warnings {
			w.Printf("WARNING: %s\n", cli.OneLine(warning))
		}
	}
	return w.String()
}

func remoteWarning(key api.KeyPreview) string {
	return fmt.Sprintf("it also sent %s in remote channels; give those a key of their own before you let it vouch", cli.Plural(key.Remote, "selfie"))
}

// draftChoices returns the file of choices. It grants the right to vouch only to the keys that serve no remote channel.
func draftChoices(p *api.FinalisePreview) string {
	var b strings.Builder
	b.WriteString("# The choices for 'gatehouse cluster finalise'. List under may_vouch only keys that carry nothing\n" +
		"# but pictures taken before staff. Set screens_elsewhere if another system screens every customer.\n")
	if p.MayBecomeTrial {
		b.WriteString("trial: false # true: the cluster never serves real people, and the rest does not apply\n")
	}
	b.WriteString("tenants:\n")

	for _, t := range p.Tenants {
		fmt.Fprintf(&b, "  - tenant: %s # %s\n    screens_elsewhere: false\n    may_vouch: [\n", t.Tenant, cli.OneLine(t.Organisation))
		for _, key := range t.Keys {
			if key.Remote > 0 {
				fmt.Fprintf(&b, "      # %s, # %s: %s\n", key.Client, cli.OneLine(key.Name), remoteWarning(key))
			} else {
				fmt.Fprintf(&b, "      %s, # %s: %s\n", key.Client, cli.OneLine(key.Name), cli.Plural(key.Claimed, "session"))
			}
		}
		b.WriteString("      ]\n")
	}
	return b.String()
}

func readChoices(file string) (*api.FinaliseChoices, error) {
	text, err := cli.ReadText(file, maxChoices)
	if err != nil {
		return nil, err
	}
	var choices api.FinaliseChoices
	if err := strictyaml.Read(text, &choices).Err(); err != nil {
		return nil, cli.Usagef("%s: %v", file, err)
	}
	return &choices, nil
}
