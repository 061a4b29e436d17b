// Package azure is a store for containers of Azure Blob Storage. Their URLs are such as azblob://container.
//
// The environment names the storage account and authenticates requests, by the first of these that is set:
//
//	AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_KEY  a key of the account
//	AZURE_STORAGE_SAS_TOKEN                      a shared access signature
//	AZURE_STORAGE_CONNECTION_STRING              a connection string; also AZURE_STORAGEBLOB_CONNECTIONSTRING
//	none of these                                the credentials that Azure's libraries find: AZURE_CLIENT_ID and
//	                                             the like, a workload identity, a managed identity, or the login of a
//	                                             command-line tool
//
// Parameters of the URL take precedence over variables of the environment:
//
//	storage_account  AZURE_STORAGE_ACCOUNT           the storage account
//	domain           AZURE_STORAGE_DOMAIN            the domain of the service. Default blob.core.windows.net
//	protocol         AZURE_STORAGE_PROTOCOL          https or http. Default https
//	cdn              AZURE_STORAGE_IS_CDN            true: the domain is that of the account already
//	localemu         AZURE_STORAGE_IS_LOCAL_EMULATOR true: the account is part of the path, as emulators have it
package azure
