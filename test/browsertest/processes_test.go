package browsertest

import (
	"fmt"
	"net/http"
)

// emit appends an event to the stream of an order.
func (u *user) emit(order int, eventType string, data object) {
	u.Helper()
	data["order_id"] = order
	events := object{"events": []object{{"type": eventType, "data": data}}}
	if status, body := u.send(u.T, http.MethodPost, fmt.Sprint("/v1/streams/order-", order), events); status >= 300 {
		u.Fatalf("append %s: %d %s", eventType, status, body)
	}
}

// resumeInstance finds order 4, whose first refund the shop's payment service refuses, and lets it try again.
func resumeInstance(u *user) {
	for _, order := range []int{3, 4, 11, 12} {
		u.emit(order, "order.submitted", object{"total": 30})
	}
	u.awaitAnswer("/v1/processes/place_order/4", `"state":"ship"`)
	u.emit(4, "shipment.refused", object{"reason": markup})
	u.awaitAnswer("/v1/processes/place_order/4", `"status":"stuck"`)
	u.open("processes", "Processes")
	u.seeCount("place_order", "1 problem")
	u.activate("Pipeline")
	u.see("h1", "Pipeline")
	u.see(".problem", "place_order has 1 stuck instance")
	u.seeCount("Processes", "1 problem")
	u.activate("Processes")
	u.activate("place_order")
	u.see(".graph .bad", "stuck")
	u.see("h2", "4 instances")
	u.inspect("processes")
	u.activate("Pause calls")
	u.confirm("place_order?", "Pause")
	u.see(".problem", "lanternist processes continue place_order")
	u.await(`!document.querySelector(".problem .command")`)
	u.activate("Continue calls")
	u.confirm("place_order?", "Continue")
	u.see("button", "Pause calls")
	u.choose("Status", "stuck")
	u.see("h2", "1 instance")
	u.activate("4")
	u.see(".timeline", markup)
	u.see(".notice", "not settled yet")
	u.see(".graph .bad", "shipfailed", "chargeundo failed", "undostuck")
	u.await(`!document.querySelector(".graph .good")`)
	u.see(".steps .bad .badge", "failed", "refused", "stuck")
	u.await(`/undo of charge.*refused.*process.called.*process.refused/.test(document.querySelector(".steps .bad:has(strong)").textContent)`)
	u.miss(">Undo<")
	u.inspect("instance")
	u.activate("Resume")
	u.fill("Why", "the charge is settled now")
	u.see("dialog", "resume place_order 4 --why 'the charge is settled now'")
	u.confirm("Resume place_order / 4?", "Resume")
	u.see(".badge", "undone")
	u.see(".timeline", "the charge is settled now")
	u.see(".steps .good", "finished undoing charge")
	u.see(".graph .plain", "chargeundone")
	u.await(`[...document.querySelectorAll(".graph .bad .title")].map((e) => e.textContent).join() === "ship"`)
	// Two parallel calls end in the other order. The content of an answer refuses the first.
	if got, want := u.read(`import("./parts/steps.js").then(({ entriesOf }) => entriesOf([
		["called", { called: { step: "a" } }], ["called", { called: { step: "b" } }], ["answered", { call: "1" }],
		["answered", { call: "0" }], ["moved", { done: "0", failure: { step: "a" } }],
	].map(([type, data], id) => ({ id: String(id), type: "process." + type, data }))).map((e) => [e.events.map(({ id }) => id), e.failure]).join(" "))`),
		"0,3,refused 1,2, 4,failed"; got != want {
		u.Errorf("the entries of the history are %q, want %q", got, want)
	}

	u.open("processes/place_order/11", "place_order / 11")
	u.see("dd", "shipment.created")
	u.miss(">Resume<")
	u.activate("Skip")
	u.fill("Why", "the customer collects it")
	u.confirm("Skip", "Skip")
	u.see(".badge", "completed")
}

// endStuckInstances uses the other actions. The payment service refuses the first refund of orders such as 4.
func endStuckInstances(u *user) {
	for _, c := range []struct {
		order               int
		verb, button, state string
	}{{104, "Cancel", "End the instance", "cancelled"}, {204, "Skip", "Skip", "undone"}} {
		u.emit(c.order, "order.submitted", object{"total": 30})
		instance := fmt.Sprint("processes/place_order/", c.order)
		u.awaitAnswer("/v1/"+instance, `"state":"ship"`)
		u.open(instance, fmt.Sprint("place_order / ", c.order))
		u.activate("Undo")
		u.fill("Why", "the customer has called")
		u.confirm("Undo", "Undo")
		u.see("dd .badge", "stuck")
		u.activate(c.verb)
		u.fill("Why", "refunded by hand")
		u.confirm(c.verb, c.button)
		u.see("dd .badge", c.state)
	}
	u.activate("process.started")
	u.see("h1", "process.started")
}
