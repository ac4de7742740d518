package reporting

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
	"gatehouse/ui/document"
)

func (r *KYC) layOut() *document.Document {
	u := r.Customer
	d := r.newDocument("KYC report", cmp.Or(u.Name, "Name not read"), cmp.Or(r.Session, u.Subject), "Confidential.")
	add := func(title string, blocks ...document.Block) {
		d.Sections = append(d.Sections, document.Section{Title: title, Blocks: blocks})
	}
	if len(r.Sessions) > 0 {
		d.Summary = append(d.Summary, r.headline())
	}
	for _, match := range r.Screening.TrueMatches {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Bad, Title: match, Text: "See the screening history."})
	}
	if len(u.Findings) > 0 {
		d.Summary = append(d.Summary, findingsNotice(u.Findings))
	}
	if len(r.Blocklist) > 0 {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Bad, Title: "On the blocklist",
			Text: "The customer's face has been on the blocklist since " + formatTime(r.Blocklist[0].AddedAt) + "."})
	}
	if r.Screening.KnownPEP {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: "Politically exposed person", Text: "See the screening history."})
	}
	if slices.ContainsFunc(r.Holds, func(h Hold) bool { return h.End == "" }) {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: "Legal hold", Text: "Records of this customer must not be deleted."})
	}
	if r.Purpose == "subject_request" {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: "Not for the customer",
			Text: "This report shows suspicions and screening alerts. The data copy is what answers a subject access request."})
	}
	if others := r.Customer.Strangers; len(others) > 0 && r.Session == "" {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: "This record may include another person",
			Text: "The result and the findings of these sessions, which have another name, may not be about the customer below: " + strings.Join(others, ", ")})
	}
	shown := r.identified()
	d.Summary = append(append(d.Summary, r.identityGrid(shown)), shown.mainPictures()...)
	d.Summary = append(d.Summary, r.customerGrid())
	if len(u.Findings) > 0 {
		add("Findings", findingsTable(u.Findings))
	}
	if len(r.Sessions) != 1 {
		add("Sessions", r.overview()...)
	}
	if lines := r.Customer.recordLines(); len(lines) > 0 {
		add("Reviews and files", finePrint(1, lines...))
	}
	brief := map[string]bool{}
	for _, x := range r.Sessions {
		brief[x.ID] = x.brief
		parts := x.parts(x == shown)
		if len(r.Sessions) == 1 {
			d.Sections = append(d.Sections, parts...)
			continue
		}
		blocks := []document.Block{x.outcome()}
		for _, p := range parts {
			blocks = append(append(blocks, document.Heading(p.Title)), p.Blocks...)
		}
		add(x.kind()+" of "+formatDay(x.CreatedAt), blocks...)
	}
	add("Screening history, blocklist and legal holds", r.standingBlocks()...)
	add("Audit log", append(trailBlocks(r.AuditLog, func(e Event) bool { return !brief[e.Session] }), r.colophon())...)
	return d
}

// foremost returns the session that matters most: one in review, or else the newest decided one.
// An abandoned attempt must not hide an approval.
func (r *KYC) foremost() *Session {
	i := slices.IndexFunc(r.Sessions, func(x *Session) bool { return x.State == state.InReview })
	isDecided := func(x *Session) bool { return x.State == state.Approved || x.State == state.Rejected }
	if i < 0 { // other kinds say less about the customer
		i = slices.IndexFunc(r.Sessions, func(x *Session) bool { return isDecided(x) && state.NeedsDocument(x.Kind) && state.NeedsSelfie(x.Kind) })
	}
	if i < 0 {
		i = slices.IndexFunc(r.Sessions, isDecided)
	}
	return r.Sessions[max(i, 0)]
}

func (r *KYC) headline() document.Notice {
	x := r.foremost()
	n := x.outcome()
	if len(r.Sessions) > 1 {
		n.Title = fmt.Sprintf("%s of %s: %s", x.kind(), formatDay(x.CreatedAt), wording.State(x.State))
	}
	return n
}

// identified returns the session whose document and pictures the first page shows. It is empty if there is none.
func (r *KYC) identified() *Session {
	if i := slices.IndexFunc(r.Sessions, func(x *Session) bool { return x.ID == r.Customer.Source }); i >= 0 {
		return r.Sessions[i]
	}
	if len(r.Sessions) == 0 {
		return &Session{}
	}
	return r.foremost()
}

// identityGrid says who the customer is, and by which document. It shows a dash for what is not known.
func (r *KYC) identityGrid(x *Session) document.Grid {
	u, kind, read := r.Customer, "", map[string]string{}
	if d := x.Document; d != nil {
		kind = words(d.Type)
		for _, f := range d.Fields {
			read[f.Name] = cmp.Or(f.Chip, f.MRZ, f.Barcode, f.Printed)
		}
	}
	if m := x.Monitored; m != nil {
		read["nationality"] = strings.Join(m.Nationalities, ", ")
	}
	for _, one := range x.Imports {
		read["expiry"] = cmp.Or(customers.Date(one.Expiry), read["expiry"])
	}
	all := document.Facts{fact("Name", u.Name), fact("Date of birth", u.Birth), fact("Nationality", read["nationality"]), fact("Bank's reference", u.Reference),
		fact("Document", kind), fact("Document number", u.Number), fact("Issued by", read["issuer"]), fact("Expires", read["expiry"])}
	for i := range all {
		all[i].Text.Value = cmp.Or(all[i].Text.Value, "–")
	}
	return grid(4, all...)
}

func (r *KYC) customerGrid() document.Grid {
	u, source := r.Customer, ""
	if i := slices.IndexFunc(r.Sessions, func(x *Session) bool { return x.ID == u.Source }); i >= 0 {
		switch x := r.Sessions[i]; {
		case len(x.Corrections) > 0:
			source = "Entered or corrected by " + x.Corrections[len(x.Corrections)-1].By.String()
		case len(x.Imports) > 0:
			source = "Imported from the bank's file, not verified here"
		case x.AlertsOf != "":
			source = "Kept for findings that came up under another customer's reference"
		case x.Monitored != nil:
			source = "From the bank's file, not verified here"
		default:
			source = "Read from the document"
		}
		source += " (session of " + formatDay(r.Sessions[i].CreatedAt) + ", " + wording.State(r.Sessions[i].State) + ")"
	}
	return grid(3, fact("Identity", source), code("Customer ID", u.Subject), code("Also on file as", strings.Join(u.Linked, "\n")),
		fact("On file since", formatTime(u.CreatedAt)), fact("Relationship", join(" since ", words(u.Relationship), formatDay(u.RelationshipSince))),
		fact("Risk", join(", next review ", join(": ", u.Risk, u.RiskReason), formatDay(u.NextReview))), fact("Last screened", u.lastScreened()))
}

// lastScreened names the lists whose newer entries have yet to reach the customer.
func (u *Customer) lastScreened() string {
	var pending []string
	for _, l := range u.ScreenedLists {
		if l.Pending {
			pending = append(pending, l.List)
		}
	}
	if len(pending) == 0 {
		return formatTime(u.LastScreened)
	}
	return join("; ", formatTime(u.LastScreened), "not yet with the newest entries of "+strings.Join(pending, ", "))
}

// recordLines lists the ratings, the periodic reviews and the attachments.
func (u *Customer) recordLines() (all []string) {
	for _, n := range u.Notes {
		what := map[string]string{customers.RatingNote: "Risk set to " + cmp.Or(n.Rating, "that of the rules"), customers.ReviewNote: "Periodic review",
			customers.WithdrawalNote: "Withdrawal of consent recorded", state.NoteUnlinked: "Separated from " + n.Object,
			state.NoteDetached: "Session " + n.Object + " detached"}[n.Kind]
		all = append(all, join(": ", formatDay(n.At)+", "+what+" by "+n.By.String(), n.Text))
	}
	for _, a := range u.Attachments {
		all = append(all, formatDay(a.At)+", File attached by "+a.By.String()+": "+a.Name)
	}
	return all
}

func (r *KYC) overview() []document.Block {
	t := table("The customer has no sessions.", "Started", "Kind", "Session", "State")
	for _, x := range r.Sessions {
		t.Rows = append(t.Rows, []document.Text{document.Plain(formatTime(x.CreatedAt)), document.Plain(x.kind()), document.Code(x.ID),
			{Value: wording.Capitalise(wording.State(x.State)), Tone: x.outcome().Tone}})
	}
	if len(r.Sessions) <= maxFullSessions {
		return []document.Block{t}
	}
	return []document.Block{document.Paragraph(fmt.Sprintf("The newest %d of %d sessions, and the one that the identity is from, are shown in full. "+
		"The others lack pictures, passed checks and the list of their audit events: the report of each session has them.",
		maxFullSessions, len(r.Sessions))), t}
}

// standingBlocks lays out what concerns the customer rather than one session. It does not repeat what a session has shown.
func (r *KYC) standingBlocks() (blocks []document.Block) {
	var none []string
	for _, t := range []document.Table{r.historyTable(), blocklistTable(r.Blocklist), holdsTable(r.Holds)} {
		if len(t.Rows) == 0 {
			none = append(none, t.Empty)
		} else {
			blocks = append(blocks, t)
		}
	}
	s := &r.Screening
	if len(s.Lists) > 0 && s.NotScreened != "" {
		blocks = append(blocks, document.Notice{Tone: document.Warning, Title: "Screening is incomplete", Text: wording.Sentence(s.NotScreened)})
	}
	isSame := func(a, b screening.Source) bool { return a.List == b.List && a.Version == b.Version }
	switch {
	case len(s.Lists) == 0:
		none = append(none, "No screening list is active.")
	case len(r.Sessions) == 1 && r.Sessions[0].Screening != nil && slices.EqualFunc(s.Lists, r.Sessions[0].Screening.Lists, isSame):
		none = append(none, "The list versions under Screening were still active when this report was produced.")
	default:
		blocks = append(blocks, document.Heading("Lists active when this report was produced"), listLines(s.Lists))
	}
	return append(blocks, finePrint(1, strings.Join(none, " ")))
}

func (r *KYC) historyTable() document.Table {
	t := table("No alert has been raised.", "Screening event", "When and by whom", "List entry, score and rationale")
	last := ""
	for _, e := range r.Screening.History {
		entry := ""
		if e.List != "" {
			entry = entryText(e.Name, e.Category, e.List, e.Entry, e.Version)
		}
		if e.Score != 0 {
			entry += fmt.Sprintf(", score %.2f", e.Score)
		}
		text := entry
		if entry != "" && entry == last {
			text = "The same entry"
		}
		if last = entry; r.showsDiligence(e.Rationale) {
			e.Rationale = "See Manual review."
		}
		t.Rows = append(t.Rows, plain(screening.DescribeEvent(e.Kind), join(", ", formatTime(e.At), e.By.String()), join(". ", text, e.Rationale)))
	}
	return t
}

// showsDiligence reports whether a text is the due diligence of one of the report's cases.
func (r *KYC) showsDiligence(text string) bool {
	return text != "" && slices.ContainsFunc(r.Sessions, func(x *Session) bool {
		return x.Case != nil && slices.ContainsFunc(x.Case.Steps, func(s Step) bool { return s.Diligence == text })
	})
}

// colophon says in one line what Head.facts does in five.
func (r *KYC) colophon() document.Grid {
	var all []string
	for _, f := range r.facts() {
		all = append(all, f.Label+": "+f.Text.Value)
	}
	return finePrint(1, strings.Join(all, ". ")+".")
}

func entryText(name string, category screening.Category, list, entry, version string) string {
	return fmt.Sprintf("%s (%s)", name, join(", ", category.Label(), wording.List(list), "entry "+entry, prefixed("version ", version)))
}

// listLines also gives the name by which the audit log knows a list.
func listLines(lists []screening.Source) document.Grid {
	var all []string
	for _, l := range lists {
		title := wording.List(l.List)
		if title != l.List {
			title += " (" + l.List + ")"
		}
		all = append(all, join(", ", title, "version "+l.Version, prefixed("published ", formatDay(l.Published)), fmt.Sprintf("entries: %d", l.Entries)))
	}
	return finePrint(1, all...)
}

// findingsNotice names the first confirmed finding against the customer, or else the first of all.
func findingsNotice(all []api.Finding) document.Notice {
	n := document.Notice{Tone: document.Warning, Title: fmt.Sprintf("Findings: %d", len(all)), Text: all[0].Text}
	if i := slices.IndexFunc(all, func(f api.Finding) bool { return f.Confirmed && f.OfStranger == nil && f.Overruled == nil }); i >= 0 {
		n.Tone, n.Text = document.Bad, all[i].Text
	}
	return n
}

func findingsTable(all []api.Finding) document.Table {
	t := table("", "Since", "Finding", "Session")
	for _, f := range all {
		t.Rows = append(t.Rows, append(plain(formatTime(f.Since), f.Text), document.Code(opt.Value(f.Session))))
	}
	return t
}

func blocklistTable(entries []Blocked) document.Table {
	t := table("No entry on the blocklist is from this customer's sessions.", "Added to the blocklist", "Reason", "Face from")
	for _, e := range entries {
		t.Rows = append(t.Rows, []document.Text{{Value: formatTime(e.AddedAt), Note: e.AddedBy.String()},
			{Value: cmp.Or(e.Reason, "The reason cannot be read"), Note: "Entry " + e.ID}, document.Code(e.Session)})
	}
	return t
}

func holdsTable(holds []Hold) document.Table {
	t := table("No legal hold has been placed.", "Legal hold on", "Placed", "Reason", "Status")
	for _, h := range holds {
		status := document.Text{Value: "In force", Note: prefixed("until ", formatTime(h.Until)), Tone: document.Warning}
		if h.End != "" {
			status = document.Text{Value: words(h.End), Note: join(", ", formatTime(h.EndedAt), h.EndedBy.String())}
		}
		t.Rows = append(t.Rows, []document.Text{{Value: cmp.Or(h.Session, "The customer"), Code: h.Session != ""},
			{Value: formatTime(h.PlacedAt), Note: h.PlacedBy.String()}, document.Plain(cmp.Or(h.Reason, "Not shown")), status})
	}
	return t
}
