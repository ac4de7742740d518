package main

import (
	"fmt"
	"slices"
)

// picture is an uploaded file that must stay readable.
type picture struct {
	bank                *bank
	session, slot, file string
}

// remember adds commands to those that record runs.
func (t *trial) remember(commands ...string) { t.reads = append(t.reads, commands...) }

// record saves the output of the remembered commands.
func (t *trial) record() {
	t.recorded = map[string]any{}
	for _, command := range t.reads {
		t.recorded[command] = query[any](t, command)
	}
}

// compare requires the recorded commands to print the same again, and the pictures to be those that were uploaded.
// It returns the number of values that it has compared.
func (t *trial) compare() (values int) {
	var differences []string
	for command, was := range t.recorded {
		c := comparison{}
		c.walk("", was, query[any](t, command))
		values += c.values
		for _, d := range c.differences {
			differences = append(differences, fmt.Sprintf("\n%s: %.300s", command, d))
		}
	}
	require(len(differences) == 0, "the data reads differently:%s", differences)
	t.comparePictures()
	return values
}

func (t *trial) comparePictures() {
	for _, p := range t.pictures {
		t.run(p.bank.compliance("session evidence %s %s --purpose review --force --out fetched", p.session, p.slot), "cmp fetched "+p.file)
	}
}

// comparison compares two decoded JSON documents. The later one may have more members, as a later release does.
type comparison struct {
	values      int
	differences []string
}

// volatile reports whether a member changes by itself: the head of the audit log, and what depends on the time.
func volatile(name string) bool { return slices.Contains([]string{"audit", "overdue"}, name) }

func (c *comparison) walk(path string, was, is any) {
	switch was := was.(type) {
	case map[string]any:
		if is, ok := is.(map[string]any); ok {
			for name, member := range was {
				if !volatile(name) {
					c.walk(path+"."+name, member, is[name])
				}
			}
			return
		}
	case []any:
		if is, ok := is.([]any); ok && len(is) == len(was) {
			for i := range was {
				c.walk(fmt.Sprintf("%s[%d]", path, i), was[i], is[i])
			}
			return
		}
	default:
		if c.values++; was == is {
			return
		}
	}
	c.differences = append(c.differences, fmt.Sprintf("%s was %v, and is %v", path, was, is))
}
