package reporting

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/store/audit"
	"gatehouse/ui/document"
)

// isoPart is a section of the evidence, with its member in the JSON form.
type isoPart struct {
	member, title string
	controls      []string // of ISO/IEC 27001:2022, Annex A
	blocks        func(*ISO) []document.Block
}

func isoParts() []isoPart {
	return []isoPart{
		{"settings", "Settings", []string{"A.8.9 Configuration management", "A.8.10 Information deletion", "A.8.32 Change management"}, (*ISO).settingsBlocks},
		{"accounts", "Accounts and roles", []string{"A.5.16 Identity management", "A.5.18 Access rights", "A.8.2 Privileged access rights",
			"A.8.5 Secure authentication"}, (*ISO).accountBlocks},
		{"keys", "Key ages", []string{"A.8.24 Use of cryptography"}, (*ISO).keyBlocks},
		{"backups", "Backups and restore drills", []string{"A.5.30 ICT readiness for business continuity", "A.8.13 Information backup"}, (*ISO).backupBlocks},
		{"audit_log", "Audit log", []string{"A.8.15 Logging"}, func(r *ISO) []document.Block {
			return trailBlocks(r.AuditLog, func(Event) bool { return true })
		}},
		{"sbom", "Software bill of materials", []string{"A.5.21 Managing information security in the ICT supply chain",
			"A.8.8 Management of technical vulnerabilities"}, (*ISO).sbomBlocks},
	}
}

const platformOnly = document.Paragraph("The rest belongs to the cluster. It is in the report of the tenant that operates the cluster.")

func (r *ISO) layOut() *document.Document {
	d := r.newDocument("Evidence for an ISO 27001 audit", r.Organisation, r.Tenant, "Internal.")
	d.Summary = append(d.Summary, document.Notice{Title: "Evidence, not a statement of compliance",
		Text: "This report shows how Gatehouse is set up at the time below. Each section names the controls of ISO/IEC 27001:2022, Annex A, " +
			"that it supports. Whether a control is met is for the auditor to judge."}, r.facts())
	for _, part := range isoParts() {
		supports := facts(fact("Supports", strings.Join(part.controls, "\n")))
		d.Sections = append(d.Sections, document.Section{Title: part.title, Blocks: append([]document.Block{supports}, part.blocks(r)...)})
	}
	return d
}

func (r *ISO) settingsBlocks() []document.Block {
	var retention document.Block = document.Paragraph("No periods are set, so nothing is deleted automatically.")
	if p := r.Settings.Retention; len(p) > 0 {
		var all document.Facts
		for _, name := range slices.Sorted(maps.Keys(p)) {
			all = append(all, fact(words(name), fmt.Sprintf("%d months", p[name])))
		}
		retention = all
	}
	versions := table("", "Document", "Version", "Written", "By", "Status")
	for _, v := range r.Settings.Versions {
		row := plain(words(v.Kind), strconv.FormatUint(v.Number, 10), formatTime(v.At), v.By.String(), "Not in force")
		if v.Number == 0 {
			row[1].Value = "Built-in"
		}
		if v.Active {
			row[4] = document.Text{Value: "In force", Tone: document.Good}
		}
		versions.Rows = append(versions.Rows, row)
	}
	blocks := []document.Block{document.Heading("Settings of the organisation"), settingsTable(r.Settings.Tenant), document.Heading("Retention periods"),
		retention, document.Heading("Newest versions of rules and settings"), versions}
	if !r.Platform {
		return append(blocks, platformOnly)
	}
	return append(blocks, document.Heading("Settings of the node that produced this report"), settingsTable(r.Settings.Node))
}

func settingsTable(all map[string]string) document.Table {
	t := table("", "Setting", "Value")
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.Rows = append(t.Rows, []document.Text{document.Code(name), document.Plain(all[name])})
	}
	return t
}

func (r *ISO) accountBlocks() []document.Block {
	var provider document.Block = document.Paragraph("No identity provider is set.")
	if p := r.Accounts.Provider; p != nil {
		provider = facts(fact("Provider", p.Name), code("Issuer", p.Issuer), fact("Groups and their roles", strings.Join(p.Groups, "\n")))
	}
	return []document.Block{document.Heading("Users"), accountsTable(r.Accounts.Users), document.Heading("API clients"), accountsTable(r.Accounts.Clients),
		document.Heading("Single sign-on"), provider}
}

func accountsTable(all []Account) document.Table {
	names := map[string]string{access.ByAuthenticator: "Password and authenticator", access.ByPasskey: "Passkey", access.ByProvider: "Single sign-on",
		access.ByKey: "API key", access.ByCertificate: "Client certificate", access.ByToken: "OAuth2 access token", access.ByDemo: "Link of the demo"}
	t := table("", "Name", "Roles", "Authentication", "Created", "Status")
	for _, a := range all {
		var roles, methods []string
		for _, role := range a.Roles {
			roles = append(roles, wording.Role(role))
		}
		for _, m := range a.Methods {
			methods = append(methods, names[m])
		}
		row := plain(a.String(), strings.Join(roles, "\n"), cmp.Or(strings.Join(methods, "\n"), "None"), formatDay(a.CreatedAt), words(a.State))
		row[0].Note, row[2].Note, row[4].Note = cmp.Or(a.Login, a.ID), prefixed("Replaced ", formatDay(a.RotatedAt)), formatDay(a.EndedAt)
		t.Rows = append(t.Rows, row)
	}
	return t
}

func (r *ISO) keyBlocks() []document.Block {
	names := map[string]string{"tenant": "Key of the organisation", "ring": "Key of the key-ring", "people": "Keys that wrap the customers' keys",
		"log": "Key that signs the audit log", "authority": "Certificate authority of the cluster"}
	t := table("", "Key", "In use since", "Age in days", "Status")
	t.Columns[2].Numeric = true
	for _, k := range r.Keys {
		row := plain(cmp.Or(names[k.Level], k.Level), cmp.Or(formatDay(k.Since), "Not recorded"), "", "Current")
		if k.AgeDays != nil {
			row[2].Value = strconv.Itoa(*k.AgeDays)
		}
		if k.Due {
			row[3] = document.Text{Value: "Due for replacement", Tone: document.Warning}
		}
		t.Rows = append(t.Rows, row)
	}
	if !r.Platform {
		return []document.Block{t, platformOnly}
	}
	return []document.Block{t}
}

func (r *ISO) backupBlocks() []document.Block {
	if r.Backups == nil {
		return []document.Block{document.Paragraph("Backups belong to the cluster. They are in the report of the tenant that operates the cluster.")}
	}
	enabled := table("No backup is enabled.", "Backup", "Enabled", "Newest copy of the state", "Last successful drill", "Status")
	for _, b := range r.Backups.Enabled {
		status := document.Text{Value: "Working", Tone: document.Good, Note: fmt.Sprintf("%d s behind", b.LagSeconds)}
		if b.Failing {
			status.Value, status.Tone = "Failing", document.Bad
		}
		enabled.Rows = append(enabled.Rows,
			append(plain(words(b.Name), formatDay(b.EnabledAt), cmp.Or(formatTime(b.CopiedAt), "None"), cmp.Or(formatTime(b.DrilledAt), "None")), status))
	}
	drills := table("None is on record.", "Time", "What", "Result", "Event in the system log")
	for _, d := range r.Backups.Drills {
		row := plain(formatTime(d.At), "Restore", "Succeeded", fmt.Sprintf("%d (epoch %d)", d.Seq, d.Epoch))
		if d.Action == string(audit.BackupDrill) {
			row[1].Value = "Drill" + prefixed(", backup: ", d.Backup)
		}
		if d.Result != string(audit.OK) {
			row[2] = document.Text{Value: words(d.Result), Note: words(d.Reason), Tone: document.Bad}
		}
		drills.Rows = append(drills.Rows, row)
	}
	return []document.Block{enabled, document.Heading("Drills and restores of the last year"), drills}
}

func (r *ISO) sbomBlocks() []document.Block {
	var bom struct {
		Components []struct {
			Name, Version string
			Licenses      []struct{ License struct{ Name string } }
		}
	}
	if json.Unmarshal(r.SBOM, &bom) != nil {
		return []document.Block{document.Paragraph("This build does not list its components. The release's file sbom.cdx.json does.")}
	}
	t := table("", "Component", "Version", "Licence")
	for _, c := range bom.Components {
		licence := "–"
		if len(c.Licenses) > 0 {
			licence = c.Licenses[0].License.Name
		}
		t.Rows = append(t.Rows, plain(c.Name, c.Version, licence))
	}
	return []document.Block{document.Paragraph("These are the program's Go modules, third-party files and build tools. The JSON form of this report " +
		"has the list in CycloneDX format, for vulnerability scanners. 'gatehouse licences' prints the licence texts."), t}
}
