package screening

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// NoList is the reason why a tenant without an active list screens nobody.
const NoList = "no screening list is active"

// PublishedNames returns the default names of the publishers' lists.
func PublishedNames() []string {
	return []string{"ofac-sdn", "ofac-consolidated", string(list.CSL), string(list.UN), string(list.EU), string(list.UK), string(list.UKOld),
		string(list.SECO), string(list.OpenSanctions), "opensanctions-peps"}
}

// NotScreened returns why a tenant's customers count as not screened at present, or "" if they are screened.
func (s *Service) NotScreened(tenant string) (string, error) {
	lists, err := s.activeLists(tenant)
	if err != nil {
		return "", err
	}
	if len(lists) == 0 {
		return NoList, nil
	}
	settings, err := s.settings(tenant)
	if err != nil {
		return "", err
	}
	return settings.missing(lists, s.Now()), nil
}

// SanctionsGap returns why a tenant has no current sanctions list, or "" if it has one. Unlike NotScreened, it does not count a
// list of only PEPs or the bank's own suspects, nor one whose content is Outdated.
func (s *Service) SanctionsGap(ctx context.Context, tenant string) (string, error) {
	if why, err := s.NotScreened(tenant); why != "" || err != nil {
		return why, err
	}
	lists, err := s.activeLists(tenant)
	if err != nil {
		return "", err
	}

	gap := "no active list has an entry of the category sanctions"
	for _, l := range lists {
		switch has, err := s.hasSanctions(ctx, tenant, l.Active); {
		case err != nil:
			return "", err
		case !has:
			continue
		}
		if why := Outdated(l.Active, s.Now()); why != "" {
			return fmt.Sprintf("the list %s is outdated: %s; replace it, or take it back with 'gatehouse lists undo'", l.Name, why), nil
		}
		gap = ""
	}
	return gap, nil
}

// bringsFirstSanctions reports whether a list of the bank's own would be the only one with sanctions. One invented row could
// then stand in for a sanctions list, so it takes two people, like the waiver.
func (s *Service) bringsFirstSanctions(ctx context.Context, tenant string, next *list.List) (bool, error) {
	if next.Format != list.Own || !slices.ContainsFunc(next.Entries, isSanction) {
		return false, nil
	}

	lists, err := s.activeLists(tenant)
	if err != nil {
		return false, err
	}
	for _, l := range lists {
		if has, err := s.hasSanctions(ctx, tenant, l.Active); has || err != nil {
			return err != nil, nil // a damaged version must not prevent its replacement
		}
	}
	return true, nil
}

func isSanction(e list.Entry) bool { return CategoryOf(&e) == Sanctions }

// hasSanctions reports whether a version names anybody who is sanctioned. Only two formats can hold anything else.
func (s *Service) hasSanctions(ctx context.Context, tenant string, v *command.ListVersion) (bool, error) {
	if f := list.Format(v.Format); f != list.Own && f != list.OpenSanctions {
		return true, nil
	}
	if known, ok := s.sanctions.Load(v.Id); ok {
		return known == true, nil
	}
	loaded, err := s.openVersion(ctx, tenant, v)
	if err != nil {
		return false, err
	}
	has := slices.ContainsFunc(loaded.entries, isSanction)
	s.sanctions.Store(v.Id, has)
	return has, nil
}

// missing returns why a screening against these active lists is incomplete, or "".
func (s *Settings) missing(lists []*command.List, now time.Time) string {
	for _, name := range slices.Backward(s.Required) {
		if !slices.ContainsFunc(lists, func(l *command.List) bool { return l.Name == name }) {
			return fmt.Sprintf("the list %s is not in force", name)
		}
	}
	for _, l := range lists {
		if age := Age(l.Active, now); age > s.Limit {
			return fmt.Sprintf("the list %s was last brought up to date %d days ago", l.Name, age/day)
		}
	}
	return ""
}

const day = 24 * time.Hour

// contentLimit returns the age from which a version's content is unlikely to be the publisher's latest, or 0 if it
// does not age. No government promises a schedule, so we chose several times the usual interval: see
// docs/reference/screening-details.md#outdated-content.
func contentLimit(v *command.ListVersion) time.Duration {
	switch f := list.Format(v.Format); {
	case f == list.Own:
		return 0
	case isOFAC(f) && isConsolidated(v.Series, v.Files):
		return 365 * day
	case isOFAC(f), f == list.CSL, f == list.OpenSanctions:
		return 30 * day
	case f == list.EU, f == list.UK, f == list.UKOld:
		return 60 * day
	}
	return 90 * day
}

// Outdated returns why a version's content is too old to be the publisher's latest, or "". Unlike Age, that does not
// change when the same files are imported again.
func Outdated(v *command.ListVersion, now time.Time) string {
	since, what := v.PublishedNs, "it was published"
	if since <= 0 {
		since, what = state.ContentTime(v), "its content last changed"
	}
	age, limit := now.Sub(time.Unix(0, since)), contentLimit(v)
	if limit == 0 || age <= limit {
		return ""
	}
	return fmt.Sprintf("%s %d days ago, and the limit for this publisher is %d days", what, age/day, limit/day)
}

// OutdatedLists describes each active list that is Outdated. It ignores test tenants.
func (s *Service) OutdatedLists() (all []string) {
	for _, l := range s.productionLists() {
		if why := Outdated(l.Active, s.Now()); why != "" {
			all = append(all, fmt.Sprintf("%s of %s: %s", l.Name, l.Tenant, why))
		}
	}
	return all
}

// productionLists returns the active lists of all tenants other than test tenants. It returns none on an error,
// because the state reports its own failures.
func (s *Service) productionLists() (all []*command.List) {
	tenants, err := s.tenants()
	if err != nil {
		return nil
	}
	for _, t := range tenants {
		if t.Test != "" {
			continue
		}
		lists, err := s.activeLists(t.Id)
		if err != nil {
			return nil
		}
		all = append(all, lists...)
	}
	return all
}

// Warnings returns what may be wrong with a version that is valid all the same. v may be nil.
func (s *Service) Warnings(ctx context.Context, tenant string, v *command.ListVersion) (all []string) {
	if v == nil {
		return nil
	}
	all, err := s.checkFileSet(ctx, tenant, v)
	if err != nil {
		s.Log.Warn("cannot check that a list's files are complete", "version", v.Id, "error", err)
		all = []string{"its files cannot be read on this node at present, so they may be incomplete"}
	}
	if v.Older {
		all = append(all, "its content is older than that of the version that was active at its import")
	}
	if why := Outdated(v, s.Now()); why != "" {
		all = append(all, "outdated: "+why+"; download the latest files")
	}
	return all
}

// checkFileSet returns what the import ignored or could not find, and the gaps in a set of OFAC's CSV files. Those are found in the
// stored files rather than recorded at the import, so that the versions of earlier releases have them too.
func (s *Service) checkFileSet(ctx context.Context, tenant string, v *command.ListVersion) ([]string, error) {
	if known, ok := s.fileGaps.Load(v.Id); ok {
		return slices.Clone(known.([]string)), nil
	}
	files, err := s.storedFiles(tenant, v)
	if err != nil {
		return nil, err
	}
	var gaps []string
	if v.Format == string(list.OFAC) {
		if gaps, err = list.CheckOFACSet(ctx, uploadedFiles(files)...); err != nil {
			return nil, err
		}
	}
	m, err := readMapping(ctx, files)
	if err != nil {
		return nil, err
	}
	if m != nil && len(m.Ignored) > 0 {
		gaps = append(gaps, "the import ignored "+strings.Join(m.Ignored, ", "))
	}
	if m != nil && len(m.Unfound) > 0 {
		gaps = append(gaps, describeUnfound(m.Unfound))
	}
	s.fileGaps.Store(v.Id, slices.Clone(gaps))
	return gaps, nil
}

// maxUnfound limits the entries that a warning names, because every response about the list repeats it.
const maxUnfound = 200

func describeUnfound(ids []string) string {
	text := "these entries raise no alert under one of their own names, so check how it is written: " + strings.Join(ids[:min(len(ids), maxUnfound)], ", ")
	if len(ids) > maxUnfound {
		text += fmt.Sprintf(" and %d more", len(ids)-maxUnfound)
	}
	return text
}

func isOFAC(f list.Format) bool {
	return slices.Contains([]list.Format{list.OFAC, list.OFACAdvanced, list.OFACShort, list.OFACEnhanced}, f)
}

// isConsolidated reports whether OFAC's files are those of its non-SDN list. Their names count only if the
// content does not tell the series.
func isConsolidated(series string, files []*command.ListFile) bool {
	if series != "" {
		return series == list.Consolidated
	}
	return slices.ContainsFunc(files, func(f *command.ListFile) bool {
		name := strings.ToLower(f.Name)
		return strings.HasPrefix(name, "cons") || strings.Contains(name, "cons_") || strings.Contains(name, "consolidated")
	})
}
