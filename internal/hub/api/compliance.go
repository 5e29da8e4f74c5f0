package api

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/compliance"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
)

// Compliance serves the inventory of enrolled machines, and compliance reports.
type Compliance struct {
	Compliance *compliance.Service
	Inventory  *inventory.Service
}

// AuditedRef selects an organization, or the hub.
type AuditedRef struct {
	Organization string `query:"organization" maxLength:"129" doc:"Name of the organization. Without it, the whole hub, for administrators." example:"acme"`
}

func (h *Compliance) routes(api *router) {
	const auditors, owners = " Requires the permission audit.", " Requires the permission manage."

	op := func(id, route, summary, description string, failures ...int) huma.Operation {
		return secured(operation("compliance", id, route, summary, description, append(failures, http.StatusNotFound)...))
	}
	answering := func(status int, op huma.Operation) huma.Operation {
		op.DefaultStatus = status
		return op
	}

	register(api, operation("compliance", "reportInventory", "POST /api/v1/enrollment/inventory", "Report the servers of an enrolled machine",
		"Replaces the last report of the machine. 409 means that the configuration asks for none.", http.StatusNotFound, http.StatusConflict, http.StatusForbidden),
		withActor(h.reportInventory))
	register(api, op("getInventory", "GET /api/v1/inventory", "Get the servers and advisories of enrolled machines",
		"Returns which servers the machines have, and which advisories and recalls affect them."+auditors), withActor(h.getInventory))
	register(api, op("listMachines", "GET /api/v1/machines", "List enrolled machines",
		"Returns those that report their servers. With a filter, those that would still start the selected servers come first."+auditors), withActor(h.listMachines))
	register(api, op("getMachine", "GET /api/v1/machines/{machine}", "Get an enrolled machine", "Returns its last report."+auditors), withActor(h.getMachine))
	register(api, answering(http.StatusNoContent, op("removeMachine", "DELETE /api/v1/machines/{machine}", "Remove a machine from the inventory",
		"If it is still enrolled, its next report adds it again."+owners, http.StatusConflict)), withActor(h.removeMachine))

	register(api, op("listComplianceReports", "GET /api/v1/compliance/reports", "List compliance reports", "Returns them with their schedule."+auditors),
		withActor(h.listComplianceReports))
	register(api, answering(http.StatusCreated, op("createComplianceReport", "POST /api/v1/compliance/reports", "Make a compliance report",
		"Makes, signs, and stores the report of a period."+auditors, http.StatusConflict)), withActor(h.createComplianceReport))
	register(api, answering(http.StatusNoContent, op("deleteComplianceReport", "DELETE /api/v1/compliance/reports/{report}", "Delete a compliance report",
		"Deletes all its files."+owners, http.StatusConflict)), withActor(h.deleteComplianceReport))
	register(api, op("setComplianceSchedule", "PUT /api/v1/compliance/schedule", "Schedule compliance reports",
		"The first one is for the current month, quarter, or year."+owners, http.StatusConflict), withActor(h.setComplianceSchedule))

	download := op("getComplianceReportFile", "GET /api/v1/compliance/reports/{report}/{format}", "Download a compliance report",
		"Returns a file as it was signed."+auditors)
	download.Responses["200"] = fileResponse("The file.", "application/zip", "text/html", "text/csv")
	download.Responses["200"].Content["application/json"] = externalSchema(api, "ComplianceReport", "A report, as described at /docs/compliance.")
	download.Responses["200"].Content[wire.EnvelopeType] = envelopeResponse(api, "").Content[wire.EnvelopeType]
	register(api, download, withActor(h.getComplianceReportFile))
}

type inventoryIn struct{ Body wire.InventoryRequest }

func (h *Compliance) reportInventory(ctx context.Context, _ core.Actor, in *inventoryIn) (*jsonOut[wire.InventoryReceipt], error) {
	receipt, err := h.Inventory.Receive(ctx, in.Body)
	return &jsonOut[wire.InventoryReceipt]{Body: receipt}, err
}

func (h *Compliance) survey(ctx context.Context, actor core.Actor, of AuditedRef, filter inventory.Filter) (*inventory.Survey, error) {
	f, err := h.Inventory.Fleet(ctx, actor, of.Organization)
	if err != nil {
		return nil, err
	}

	return h.Inventory.Survey(ctx, f, filter)
}

// FleetInventory is what the machines of an organization or of the operator have.
type FleetInventory struct {
	Machines   int                     `json:"machines" doc:"Number of machines that report." example:"43"`
	Servers    []inventory.ServerCount `json:"servers" doc:"All versions of servers, the most used first."`
	Advisories []inventory.Exposure    `json:"advisories" doc:"All advisories and recalls that affect machines, the most urgent first."`
	Checked    time.Time               `json:"packagesCheckedAsOf,omitzero" doc:"Date of the hub's copy of OSV. Missing if packages were not checked."`
}

func (h *Compliance) getInventory(ctx context.Context, actor core.Actor, in *AuditedRef) (*jsonOut[FleetInventory], error) {
	survey, err := h.survey(ctx, actor, *in, inventory.Filter{})
	if err != nil {
		return nil, err
	}

	return &jsonOut[FleetInventory]{Body: FleetInventory{
		Machines:   survey.Total,
		Servers:    append([]inventory.ServerCount{}, survey.Servers...),
		Advisories: append([]inventory.Exposure{}, survey.Exposures...),
		Checked:    survey.Checked,
	}}, nil
}

type machinesIn struct {
	AuditedRef
	Advisory string `query:"advisory" maxLength:"600" doc:"Only machines that this advisory or recall affects." example:"GHSA-xxxx-xxxx-xxxx"`
	Server   string `query:"server" maxLength:"300" doc:"Only machines that have or had this server." example:"@acme/db"`
	Offset   int    `query:"offset" minimum:"0" maximum:"100000" default:"0" doc:"How many machines to skip."`
	Limit    int    `query:"limit" minimum:"1" maximum:"1000" default:"100" doc:"How many machines to return."`
}

// MachineList is a page of machines.
type MachineList struct {
	Machines []inventory.MachineSummary `json:"machines" doc:"The machines of this page."`
	Total    int                        `json:"total" doc:"Number of machines on all pages." example:"43"`
}

func (h *Compliance) listMachines(ctx context.Context, actor core.Actor, in *machinesIn) (*jsonOut[MachineList], error) {
	survey, err := h.survey(ctx, actor, in.AuditedRef, inventory.Filter{Advisory: in.Advisory, Server: in.Server})
	if err != nil {
		return nil, err
	}

	all := survey.Machines
	page := append([]inventory.MachineSummary{}, all[min(in.Offset, len(all)):min(in.Offset+in.Limit, len(all))]...)

	return &jsonOut[MachineList]{Body: MachineList{Machines: page, Total: len(all)}}, nil
}

type machineIn struct {
	AuditedRef
	Machine string `path:"machine" maxLength:"64" doc:"ID of the machine." example:"5f2b8c0e91d47a36b0c4"`
}

func (h *Compliance) getMachine(ctx context.Context, actor core.Actor, in *machineIn) (*jsonOut[*inventory.Machine], error) {
	f, err := h.Inventory.Fleet(ctx, actor, in.Organization)
	if err != nil {
		return nil, err
	}

	m, err := h.Inventory.Machine(ctx, f, in.Machine)

	return &jsonOut[*inventory.Machine]{Body: m}, err
}

func (h *Compliance) removeMachine(ctx context.Context, actor core.Actor, in *machineIn) (*struct{}, error) {
	return nil, h.Inventory.Remove(ctx, actor, in.Organization, in.Machine)
}

func (h *Compliance) listComplianceReports(ctx context.Context, actor core.Actor, in *AuditedRef) (*jsonOut[*compliance.Reports], error) {
	all, err := h.Compliance.List(ctx, actor, in.Organization)
	return &jsonOut[*compliance.Reports]{Body: all}, err
}

type createReportIn struct {
	AuditedRef
	Body compliance.Period
}

func (h *Compliance) createComplianceReport(ctx context.Context, actor core.Actor, in *createReportIn) (*jsonOut[*compliance.ReportSummary], error) {
	made, err := h.Compliance.Create(ctx, actor, in.Organization, in.Body)
	return &jsonOut[*compliance.ReportSummary]{Body: made}, err
}

// ComplianceReportRef is a report in a path.
type ComplianceReportRef struct {
	AuditedRef
	Report string `path:"report" maxLength:"64" doc:"ID of the report." example:"0198f000-0000-7000-8000-000000000001"`
}

func (h *Compliance) deleteComplianceReport(ctx context.Context, actor core.Actor, in *ComplianceReportRef) (*struct{}, error) {
	return nil, h.Compliance.Delete(ctx, actor, in.Organization, in.Report)
}

// ComplianceSchedule says how often the hub makes a report.
type ComplianceSchedule struct {
	Schedule string `json:"schedule" enum:"off,monthly,quarterly,yearly" doc:"After which periods it makes one."`
}

type scheduleIn struct {
	AuditedRef
	Body ComplianceSchedule
}

func (h *Compliance) setComplianceSchedule(ctx context.Context, actor core.Actor, in *scheduleIn) (*jsonOut[ComplianceSchedule], error) {
	return &jsonOut[ComplianceSchedule]{Body: in.Body}, h.Compliance.SetSchedule(ctx, actor, in.Organization, in.Body.Schedule)
}

type reportFileIn struct {
	ComplianceReportRef
	Format string `path:"format" enum:"report.zip,report.html,report.csv,report.json,signature.json" doc:"The archive has all others, and the bills of materials."`
}

type reportFileOut struct {
	ContentType string `header:"Content-Type" hidden:"true"`
	Disposition string `header:"Content-Disposition" hidden:"true"`
	Policy      string `header:"Content-Security-Policy" hidden:"true"`
	Body        []byte
}

func (h *Compliance) getComplianceReportFile(ctx context.Context, actor core.Actor, in *reportFileIn) (*reportFileOut, error) {
	f, err := h.Compliance.File(ctx, actor, in.Organization, in.Report, in.Format)
	if err != nil {
		return nil, err
	}

	return &reportFileOut{ContentType: f.Type, Disposition: f.Disposition, Policy: compliance.PagePolicy, Body: f.Content}, nil
}
