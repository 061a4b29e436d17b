package secret

// AzureNamespaceSuffix is a regular expression for the end of the host name of a namespace of Service Bus or Event Hubs,
// in all of Azure's clouds.
const AzureNamespaceSuffix = `(?i:\.servicebus\.(windows\.net|usgovcloudapi\.net|chinacloudapi\.cn|` +
	`cloudapi\.(de|microsoft\.scloud|eaglex\.ic\.gov)))\.?`
