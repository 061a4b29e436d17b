// Package copies keeps copies of the mirror in a blob store. A copy, with the journal's events after it, gives the
// captured tables as they were at any later moment.
//
// The contents of files are stored by their SHA-256, so that a file which two copies share, as they do most of the
// mirror's, is stored once. A copy exists once its manifest does, which is written last.
//
//	mirror/<journal>/objects/<first 2 digits>/<SHA-256>        contents of a file
//	mirror/<journal>/checkpoints/<offset>-<sum>.json           manifest of a copy; sum is of the manifest itself
//	mirror/<journal>/removed/<offset>-<sum>.json               manifest of a copy that was removed lately
//
// Invariants:
//   - The objects that a manifest under checkpoints names were stored before the manifest.
//   - An object is only deleted when it is older than Config.Grace and no manifest names it. Manifests that were
//     removed within Grace count, too. A writer stores again what no manifest names when it begins, and gives up after
//     half of Grace. So no manifest is left without its objects, even if a writer crashes or works beside a removal.
//   - Restore gives back what was stored, or an error that names the file: every byte is compared with its hash.
//
// Package mirror defines what a copy consists of, and package asof for which moments it can be used.
package copies
