package processtest

// Path is one way through the example processes. Lists are separated by spaces.
type Path struct {
	Start string // the type of the first event
	// Faults are ACTION:refused or ACTION:silent. An action is a function, a path of a service, or a state. A silent
	// service has its effect and never answers. The fault of an undo lasts until the instance is stuck.
	Faults string
	// Books are the effects on the services, and Emitted the types of the emitted events, in order.
	Books, Emitted string
}

const (
	placed    = "order.submitted"
	confirmed = "order.confirmed"
	refunded  = "create reserve charges refunds release reject"
	withdrawn = "shipment.requested shipment.withdrawn order.rejected"
	released  = "stock.requested stock.released order.failed"
)

// Paths has every step and every undo of both examples with an answer, with a refusal and without a response. The first
// path has no fault.
var Paths = []Path{
	{placed, "", "create reserve charges confirm shipments", "shipment.requested order.confirmed stock.requested order.fulfilled"},
	{placed, "create:refused", "", "order.rejected"},
	{placed, "create:silent", "", "order.rejected"},
	{placed, "reserve:refused reject:refused", "create reject", "order.rejected"},
	{placed, "reserve:refused reject:silent", "create reject", "order.rejected"},
	{placed, "reserve:refused", "create reject", "order.rejected"},
	{placed, "reserve:silent", "create reject", "order.rejected"},
	{placed, "charges:refused", "create reserve release reject", "order.rejected"},
	{placed, "charges:silent", refunded, "order.rejected"},
	{placed, "ship:refused", refunded, "shipment.requested order.rejected"},
	{placed, "ship:silent", refunded, withdrawn},
	{placed, "confirm:refused", refunded, withdrawn},
	{placed, "confirm:silent", refunded, withdrawn},
	{placed, "confirm:refused refunds:refused", refunded, withdrawn},
	{placed, "confirm:refused refunds:silent", refunded, withdrawn},
	{placed, "confirm:refused release:refused", refunded, withdrawn},
	{placed, "confirm:refused release:silent", refunded, withdrawn},
	{confirmed, "waiting_for_payment:refused", "", "order.failed"},
	{confirmed, "waiting_for_payment:silent", "", "payment.reminded payment.reminded order.failed"},
	{confirmed, "waiting_for_inventory:refused", "", released},
	{confirmed, "waiting_for_inventory:silent", "", released},
	{confirmed, "shipments:refused", "", released},
	{confirmed, "shipments:silent", "shipments cancellations", released},
	{confirmed, "waiting_for_shipment:silent", "shipments cancellations", released},
	{confirmed, "shipments:silent cancellations:refused", "shipments cancellations", released},
	{confirmed, "shipments:silent cancellations:silent", "shipments cancellations", released},
}
