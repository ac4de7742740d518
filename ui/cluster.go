package ui

import "time"

// Verdict on the cluster, in the first line of its page.
type Verdict string

// The verdicts.
const (
	Safe   Verdict = "SAFE"
	AtRisk Verdict = "AT RISK"
	Down   Verdict = "DOWN"
)

// Cluster as one node sees it.
type Cluster struct {
	Verdict Verdict
	Why     string
	Advice  []string // what to do, the most urgent first
	From    string   // the node that was asked
	At      time.Time
	Nodes   []Node
	Cards   []Card // of the node that was asked
	Whole   bool   // the nodes' figures are shown too, to who runs the cluster
}

// Node of a cluster.
type Node struct {
	Name, ID, Role    string
	Address           string
	State             string // in words; "in order" where nothing is wrong
	Well              bool
	Behind, Clock     string
	Disk, Work        string
	Release, Pictures string
}

// Card is a graphics card.
type Card struct {
	Name                      string
	Problem                   string // why it is not in use
	Waiting                   int64  // pictures
	Load, Memory, Temperature string
}

func (*Cluster) template() string { return "cluster" }

// Galleries of a tenant's faces.
type Galleries struct {
	Form
	Model     string
	Lists     []Gallery
	Task      string // under way, or how the last one ended; empty: there was none
	Busy      bool
	Done, Of  int
	MayChange bool
	Checked   *Checked
}

// Gallery is one list of faces.
type Gallery struct {
	Name      string
	Faces     int
	Others    int // that cannot be compared
	Memory    string
	Threshold string
	Graph     string
}

// Checked is what a comparison of the galleries with the stored templates has found.
type Checked struct {
	Whole                                      bool
	Templates, Damaged, Missing, Differ, Extra int
}

func (*Galleries) template() string { return "galleries" }

// Sealed node, to who may open it.
type Sealed struct{ Form }

func (*Sealed) template() string { return "sealed" }
