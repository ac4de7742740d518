package state

import (
	"bytes"
	"cmp"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

const (
	// sinceListHistory is the command version from which a list remembers its earlier contents.
	sinceListHistory = 5
	// sinceOrderedContent is the version from which new content is dated after all earlier content, whatever the
	// proposers' clocks say.
	sinceOrderedContent = 6
	// maxEarlierContents bounds a list's row, which every screening reads. It is over half a year of daily changes.
	maxEarlierContents = 200
)

// ContentTime returns when the entries of a version were first imported, in nanoseconds. It orders a list's contents,
// so it can lie ahead if a clock did.
func ContentTime(v *command.ListVersion) int64 { return cmp.Or(v.GetContentNs(), v.GetImportedNs()) }

// dateContent decides whether the imported version v goes back to older content than l has, and dates that content.
// The proposer may have set v.Older from the entries. Publication dates overrule both that and the history.
func (a *applier) dateContent(l *command.List, v *command.ListVersion) {
	v.ContentNs = v.ImportedNs
	in, known := l.Active, append(slices.Clone(l.Earlier), contentOf(l.Before))
	if !rule.IsLegacy(a, sinceOrderedContent) {
		for _, c := range append(known, contentOf(in)) {
			v.ContentNs = max(v.ContentNs, c.Ns+1)
		}
	}
	dated := in.GetPublishedNs() > 0 && v.PublishedNs > 0
	if in == nil || dated && v.PublishedNs > in.PublishedNs {
		v.Older = false
		return
	}
	for _, c := range known {
		if bytes.Equal(c.Sum, v.Sum) {
			v.ContentNs = min(v.ContentNs, c.Ns)
		}
	}
	v.Older = v.Older || v.ContentNs < ContentTime(in) || dated && v.PublishedNs < in.PublishedNs
	if v.Older {
		v.ContentNs, v.Second = min(v.ContentNs, ContentTime(in)-1), true
	}
}

func contentOf(v *command.ListVersion) *command.ListContent {
	return &command.ListContent{Sum: v.GetSum(), Ns: ContentTime(v)}
}

// rememberContent adds a version that is about to be deleted to the history of l. v may be nil.
func rememberContent(l *command.List, v *command.ListVersion) {
	if v != nil {
		l.Earlier = append(l.Earlier, contentOf(v))
		l.Earlier = l.Earlier[max(0, len(l.Earlier)-maxEarlierContents):]
	}
}

// undoGoesBack reports whether an undo with this loss would drop listings of a publisher for older content.
func undoGoesBack(l *command.List, loss *command.ListLoss) bool {
	return loss.Entries > 0 && !isOwnVersion(l.Active) && ContentTime(l.Before) < ContentTime(l.Active)
}
