package ui

import (
	"encoding/base64"
	"html/template"
)

// Shell holds the layout data common to all pages.
type Shell struct {
	Title string
	Nonce string // CSP nonce of the page's script
	Who   string // the signed-in user, if any
	Role  string // the user's roles, in words
	Test  bool   // test tenant: shows no real customers
	Trial bool   // the cluster is one
	Demo  bool   // the node runs as a demo
	// Suspended is set if the tenant is suspended, which hides most pages.
	Suspended bool
	Brand     *Brand // nil if the organisation has set none
	Menu      []MenuItem
	Tabs      []Link // the pages of the current menu item
	// Search is true if the user may search for customers.
	Search bool
	Done   string // confirmation message for the last action
	Help   string // URL of the manual's section about the page, if there is one
	// NotScreened says why the customers count as not screened. It is empty if they are screened.
	NotScreened string

	Trouble  *Trouble // why the last request was refused
	Address  string   // opens the page, if it is the answer to a form
	HasInput bool     // the page may have to show input that has no field any more
	Download *Carried // a form that waits to be sent, and responds with a file
}

// Brand holds an organisation's name and colour.
type Brand struct {
	Name   string
	Colour string // #rrggbb, dark enough for white text; optional
}

// Initial returns the first letter of the name, shown on the brand colour.
func (b *Brand) Initial() string {
	for _, r := range b.Name {
		return string(r)
	}
	return ""
}

// MenuItem is an item of the navigation menu.
type MenuItem struct {
	Link
	Icon string
	Tabs []Link
}

// Link leads to another page, or to another view of this one.
type Link struct {
	Text, Address string
	Here          bool
	Key           string // keyboard shortcut, pressed after g
	Count         int    // how much waits there
	Partial       bool   // more may wait than was counted
	Tone          string // of the count
}

// Carried is a submitted form as hidden fields, with which another page sends it again.
type Carried struct {
	Action   string
	Fields   []Pair
	HasFiles bool
	Back     string // the address of the form's own page, if it has one
}

// Confirmation is the page that asks before a form takes something back.
type Confirmation struct {
	Carried             *Carried
	Title, Text, Button string
	About               string // what is taken back, if the form says so
	Reason              *Pair  // the field in which the user must say why, if any
}

func (*Confirmation) template() string { return "question" }

// Trouble is an error message with advice.
type Trouble struct {
	Title, Detail, Next string
	Runbook             string // URL of the section that helps, if any
	Request             string // request ID, as in the node's log
}

// Option is an option of a form control.
type Option struct {
	Value, Text string
	Chosen      bool
}

// MessagePage is a page with a single message: an error, or what happens next.
type MessagePage struct {
	Trouble
	Link, LinkText string // where to continue; optional
	// Secret is a key, link or signing secret that is shown only here, and works after an approval.
	Secret  *Pair
	Profile *Download // of the key
	Again   *Carried  // a refused form that can be sent again
}

func (*MessagePage) template() string { return "notice" }

// Download is a small file that a page carries in a link, because the node does not keep it.
type Download struct {
	Name, JSON string
}

// URL returns the file as a data URL.
func (d *Download) URL() template.URL {
	return template.URL("data:application/json;base64," + base64.StdEncoding.EncodeToString([]byte(d.JSON)))
}
