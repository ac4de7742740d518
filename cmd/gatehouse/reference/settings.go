package main

import (
	"encoding/json"
	"strconv"

	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/gatehouse/internal/host"
	"gatehouse/engine/pack"
)

func writeSettings(p *page) error {
	settings, err := describeTenantSettings(p)
	if err != nil {
		return err
	}
	p.text(`# Settings

A tenant's settings hold for the whole cluster, and are changed in the console or with ‹gatehouse settings›.
[A node's settings](#settings-of-a-node) are in a file on its server.

## Settings of a tenant

A settings document is UTF-8 YAML or JSON of at most 190 KiB, and starts with ‹format: 1›. Unknown and repeated members are
refused, and absent ones have their defaults. A dot in a name stands for nesting. ‹gatehouse settings show› prints an example.

A rate is a fraction in a document, and a percentage in the console. The thresholds' defaults and ranges are those of the built-in
pack, and [depend on the model pack](configuration.md#thresholds-and-model-packs).`)
	section := ""
	for _, s := range settings {
		if s.Section != section {
			section = s.Section
			p.text("### " + section)
			p.table("setting", "type", "default", "values", "meaning")
		}
		if v, err := strconv.ParseFloat(s.Default, 64); err == nil {
			s.Default = strconv.FormatFloat(v, 'f', -1, 64)
		}
		p.row(code(s.Name), s.Type, plain(s.Default), s.Values, plain(s.Meaning))
	}
	p.text(`## Settings of a node

The configuration file, ‹/etc/gatehouse/gatehouse.yaml›, is one YAML mapping. Each key is also a flag of ‹gatehouse run›, which overrides
the file. Unknown and repeated keys, relative paths, and keys without a value are refused. Keys are added, never renamed or removed.
‹gatehouse config example› prints a file with all of them, and ‹gatehouse config check› checks yours.`)
	for _, s := range host.DescribeSettings() {
		if s.Section != section {
			section = s.Section
			p.text("### " + plain(section))
			p.table("key", "type", "default", "range", "meaning")
		}
		p.row(code(s.Name), s.Type, plain(s.Default), s.Range, plain(s.Meaning))
	}
	return nil
}

func describeTenantSettings(p *page) ([]policy.Description, error) {
	text, err := p.readSource("cmd/assets/calibration.json")
	if err != nil {
		return nil, err
	}
	var models pack.Calibration
	if err := json.Unmarshal(text, &models); err != nil {
		return nil, err
	}
	rules, err := ruleset.Default()
	if err != nil {
		return nil, err
	}
	return policy.Describe(&models, rules)
}
