package route

// RouteNeeds lets a test of the whole server change the table.
var RouteNeeds = &routeNeeds
