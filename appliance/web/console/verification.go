package console

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/chip"
	"gatehouse/engine/picture/format"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const (
	newVerificationPath  = "/console/sessions/new"
	newVerificationTitle = "New verification"
	chipField            = state.SlotChip + "[]"   // takes several files
	otherVersionField    = "consent.other_version" // typed, if the option without a value is chosen
	attendedField        = "attended"
)

// evidenceSlot is a file that staff can upload.
type evidenceSlot struct{ slot, label, icon, hint string }

// evidenceSlots returns the files of the forms for a new verification and for a retake, in their order.
func evidenceSlots() []evidenceSlot {
	return []evidenceSlot{
		{state.SlotFront, "Document, front", "id", "The whole page or side with the photo. A scan may have both sides."},
		{state.SlotBack, "Document, back", "id", "For an identity card or a residence permit."},
		{state.SlotSelfie, "Selfie", "camera", "The customer alone, with the whole head and some space around it."},
	}
}

func slotNames() (all []string) {
	for _, s := range evidenceSlots() {
		all = append(all, s.slot)
	}
	return all
}

func (s evidenceSlot) view(required bool) ui.FileField {
	return ui.FileField{Name: s.slot, Label: s.label, Icon: s.icon, Hint: s.hint, Required: required, Camera: s.icon}
}

// consentChannels returns the ways in which consent is given, with the API's values.
func consentChannels(chosen string) []ui.Option {
	return selectOption(chosen, ui.Option{Value: "branch", Text: "In the branch"}, ui.Option{Value: "paper", Text: "On paper"},
		ui.Option{Value: "phone", Text: "By phone"}, ui.Option{Value: "web", Text: "On the website"}, ui.Option{Value: "app", Text: "In the app"})
}

func customerFields() []string { return []string{"reference", "expected.name", "expected.birth_date"} }

func consentFields() []string {
	return []string{"consent", "consent.text_version", otherVersionField, "consent.channel", "consent.when", "consent.given_at"}
}

// consentForm offers the versions that the tenant knows, with their texts. Unless it refuses others, one can also be typed.
func (v *requestContext) consentForm() (ui.ConsentForm, error) {
	f := ui.ConsentForm{Channels: consentChannels("branch")}
	settings, err := v.Policies.Settings(v.who.Tenant)
	if err != nil {
		return f, err
	}
	offer := func(version string) *ui.ConsentVersion {
		i := slices.IndexFunc(f.Versions, func(o ui.ConsentVersion) bool { return o.Name == version })
		if i < 0 {
			i, f.Versions = len(f.Versions), append(f.Versions, ui.ConsentVersion{Name: version})
		}
		return &f.Versions[i]
	}
	for _, c := range capture.ConsentTexts(settings.Capture.Consent) {
		version := offer(c.Version)
		version.Texts = append(version.Texts, ui.ConsentText{Language: c.Language, Text: c.Text})
	}
	for _, version := range settings.Capture.OtherConsentVersions {
		offer(version)
	}
	f.TakesOther = !settings.Capture.RefuseUnknownConsent
	return f, nil
}

func (v *requestContext) newVerificationPage() (*ui.NewVerification, error) {
	consent, err := v.consentForm()
	if err != nil {
		return nil, err
	}
	kind := v.chosenKind()
	p := &ui.NewVerification{Formats: format.Names(), ConsentForm: consent}
	p.Kind, p.Kinds = kindView(kind), selectOption(kind, labelOptions("", wording.Kinds())[1:]...)
	p.MayAttend = state.NeedsSelfie(kind)
	for _, s := range evidenceSlots() {
		if state.AcceptsSlot(kind, s.slot) {
			p.Files = append(p.Files, s.view(slices.Contains(state.RequiredSlots(kind), s.slot)))
		}
	}
	p.Chip = ui.FileField{Name: chipField, Label: "Chip files", Icon: "id", Multiple: true,
		Hint: "Choose EF.SOD, DG1, DG2 and any other data groups together. Leave out fingerprints and irises (DG3, DG4)."}
	return p, nil
}

// startVerification checks the whole form before it creates the session.
func (v *requestContext) startVerification() error {
	u := v.receiveUpload(slices.Concat(customerFields(), consentFields(), []string{attendedField}), append(slotNames(), chipField))
	defer u.release()
	started, err := v.startFrom(u)
	if err != nil {
		return err
	}
	return v.redirect(progressPath(started))
}

func (v *requestContext) startFrom(u *upload) (string, error) {
	if err := u.err(); err != nil { // the form was not read to its end
		return "", err
	}
	r := v.sessionRequest(u, api.SessionRequest{Consent: v.consentFrom(u)})
	files := append(v.checkFiles(u, state.RequiredSlots(v.chosenKind())), v.checkChip(u)...)
	for _, f := range files {
		u.blame(f.Slot, session.CheckSlot(v.chosenKind(), f.Slot))
	}
	if err := u.err(); err != nil {
		return "", err
	}
	return v.Sessions.Start(v.ctx(), v.who, r, files, v.idem)
}

// sessionRequest completes a request with the customer that the form names, and notes the mistakes in u.
func (v *requestContext) sessionRequest(u *upload, in api.SessionRequest) session.Request {
	optional := func(name string) *string {
		if text := u.text(name); text != "" {
			return &text
		}
		return nil
	}
	in.Kind, in.SubjectRef = api.SessionKind(v.chosenKind()), optional("reference")
	u.require(in.SubjectRef != nil || in.Kind != api.SessionKindReauthentication, "reference", "Enter the customer’s reference.")
	if name, birth := optional("expected.name"), optional("expected.birth_date"); name != nil || birth != nil {
		in.Expected = &api.ExpectedIdentity{Name: name, BirthDate: birth}
	}
	r, err := v.ParseSession(in, v.Now())
	if p := (*problem.Problem)(nil); errors.As(err, &p) {
		field := map[string]string{"subject_ref": "reference"}[p.Field]
		u.require(false, cmp.Or(field, p.Field), cmp.Or(map[string]string{ // the API's messages name its JSON fields
			"subject_ref":          "A reference has at most 256 characters.",
			"consent.text_version": "A version has up to 64 letters, digits, dots, hyphens or underscores, and no spaces.",
			"consent.given_at":     "This day is in the future (in UTC), or before the year 2000.",
		}[p.Field], toSentence(p.Detail)))
	} else {
		u.blame("", err)
	}
	r.Attended = u.text(attendedField) == "yes"
	return r
}

// consentFrom returns the consent that the form records, and notes its mistakes in u.
func (v *requestContext) consentFrom(u *upload) (c api.Consent) {
	c.TextVersion, c.Channel, c.GivenAt = u.text("consent.text_version"), api.ConsentChannel(u.text("consent.channel")), v.Now()
	u.require(c.TextVersion == "" || u.text(otherVersionField) == "", "consent.text_version", "Clear the typed version, or choose “Another version”.")
	c.TextVersion = cmp.Or(c.TextVersion, u.text(otherVersionField))
	u.require(c.TextVersion != "", "consent.text_version", "Choose the text to which the customer has agreed.")
	u.blame("consent.text_version", v.Policies.CheckConsentVersion(v.who.Tenant, c.TextVersion, "consent.text_version"))
	u.require(u.text("consent") == "given", "consent", "A verification needs the customer’s consent.")
	u.require(c.Channel.Valid(), "consent.channel", "Choose how the consent was given.")
	switch u.text("consent.when") {
	case "now":
		u.require(u.text("consent.given_at") == "", "consent.given_at", "Clear this day, or choose “Earlier”.")
	case "earlier":
		day, err := parseDay("consent.given_at", u.text("consent.given_at"))
		u.require(err == nil && !day.IsZero(), "consent.given_at", "Enter the day on which the consent was given.")
		c.GivenAt = day
	default:
		u.require(false, "consent.when", "Choose when the consent was given.")
	}
	return c
}

// checkFiles returns the form's files, and notes in u which are missing or unusable.
func (v *requestContext) checkFiles(u *upload, required []string) (all []session.File) {
	for _, slot := range slotNames() {
		data, chosen := u.parts[slot]
		u.require(chosen || !slices.Contains(required, slot), slot, "Choose a file.")
		if chosen {
			all = append(all, session.File{Slot: slot, Data: data})
			u.blame(slot, v.Sessions.CheckFile(v.ctx(), v.who, all[len(all)-1]))
		}
	}
	return all
}

// checkChip returns the form's chip data if it has any, and notes in u why they are unusable. It leaves out a recorded
// response, which cannot answer the nonce of a session that does not exist yet, and the empty files that readers leave
// for data groups that the chip refused them.
func (v *requestContext) checkChip(u *upload) []session.File {
	var files *chip.Files
	for _, key := range slices.Sorted(maps.Keys(u.parts)) {
		name, chosen := strings.CutPrefix(key, chipField)
		if !chosen {
			continue
		}
		if files = cmp.Or(files, &chip.Files{}); len(u.parts[key]) > 0 && !strings.EqualFold(name, chip.ResponseFile) {
			u.blame(chipField, session.ChipProblem(files.Add(name, u.parts[key])))
		}
	}
	if files == nil {
		return nil
	}
	u.blame(chipField, v.Sessions.CheckChip(v.who, files))
	return []session.File{{Slot: state.SlotChip, Chip: files}}
}
