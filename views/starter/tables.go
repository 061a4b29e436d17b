package starter

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// migrationTable matches the tables in which migration tools keep which migrations have run.
var migrationTable = regexp.MustCompile(`(?i)^(` +
	`schema_?(migrations|version|versions|info|seeds)|ar_internal_metadata|` + // Rails, Ecto, dbmate, golang-migrate, Sequel
	`flyway_schema_history|databasechangelog(lock)?|versioninfo|` +
	`alembic_version|django_migrations|_?yoyo_(lock|log|migration|version)|` +
	`_prisma_migrations|knex_migrations(_lock)?|sequelize(meta|data)|pgmigrations|mikro_orm_migrations|kysely_migration(_lock)?|__drizzle_migrations|` +
	`__efmigrationshistory|doctrine_migration_versions|migration_versions|phinxlog|` +
	`goose_db_version|gorp_migrations|atlas_schema_revisions|bun_migration(s|_locks)|river_migration|` +
	`_sqlx_migrations|__diesel_schema_migrations|seaql_migrations|refinery_schema_history|play_evolutions(_lock)?` +
	`)$`)

// migrationColumns are the columns of a table called "migrations" that Laravel, TypeORM and others make. An application
// may have a table of that name for something else.
var migrationColumns = []string{"id", "migration", "batch", "timestamp", "name", "hash", "run_on", "executed_at", "created_at"}

// frameworkTable matches the tables in which frameworks keep permissions, logins, jobs and caches.
var frameworkTable = regexp.MustCompile(`(?i)^(` +
	`django_(admin_log|content_type|session|site|celery_\w+)|auth_(permission|group|group_permissions)|\w+user_(groups|user_permissions)|` +
	`authtoken_token|token_blacklist_\w+|oauth2_provider_\w+|socialaccount_socialtoken|account_emailconfirmation|` +
	`oauth_(access_tokens|access_grants|auth_codes|refresh_tokens)|personal_access_tokens|password_reset(s|_tokens)|` +
	`(users?|access|refresh|verification)_?tokens?|aspnetuser(tokens|logins)|spring_session(_attributes)?|` +
	`delayed_jobs|failed_jobs|job_batches|cache_locks|(good_job|solid_queue|solid_cache|solid_cable|oban|qrtz|telescope)_\w+|good_jobs|` +
	`river_(job|leader|queue|client\w*)|celery_task(set)?meta` +
	`)$`)

// sessionTable matches the names of tables of logins. An application may use such a name for something else.
var sessionTable = regexp.MustCompile(`(?i)^((user|auth|login|web)_?)?sessions?$`)

// Unsuitable returns why a table is probably unwanted in search and caches, or nothing.
func Unsuitable(s *row.Schema) string {
	unknown := func(c row.Column) bool { return !slices.Contains(migrationColumns, c.Name) }
	if migrationTable.MatchString(s.Name) || strings.EqualFold(s.Name, "migrations") && !slices.ContainsFunc(s.Columns, unknown) {
		return "it belongs to a migration tool"
	}
	isLogin := sessionTable.MatchString(s.Name) &&
		views.HasColumnNamed(s, "sess", "data", "sessiondata", "payload", "token", "sessiontoken", "useragent", "expire", "expires", "expiresat")
	if isLogin || frameworkTable.MatchString(s.Name) {
		return "it is bookkeeping of a framework"
	}
	for _, i := range s.Key {
		if views.IsSecret(s, s.Columns[i]) {
			return "its key, " + s.Columns[i].Name + ", may hold a secret, and would be the id of its documents"
		}
	}
	return ""
}

// SecretColumns returns the columns that Views leaves out of views because their names indicate a secret. The key is
// not among them: documents have it as their id.
func SecretColumns(s *row.Schema) []string {
	var names []string
	for i, c := range s.Columns {
		if !slices.Contains(s.Key, i) && views.IsSecret(s, c) {
			names = append(names, c.Name)
		}
	}
	return names
}

// codeTable matches the words of a table's name that indicate a list of allowed values.
var codeTable = regexp.MustCompile(`\b(type|status(es)?|state|kind|format|packaging|priorit(y|ie)|gender|language|locale|script|` +
	`countr(y|ie)|currenc(y|ie)|unit|reason|allowed value)s?$`)

// hasCodes reports whether a table only lists the values that columns of other tables can have, as order_status does.
// Such a table references only others of its kind.
func (g *guesser) hasCodes(table string) bool {
	isOther := func(table string) bool { return !codeTable.MatchString(spacedWords(table)) }
	return !isOther(table) &&
		slices.ContainsFunc(g.incoming[table], func(fk views.ForeignKey) bool { return g.byName[fk.Table] != nil && isOther(fk.Table) }) &&
		!slices.ContainsFunc(g.outgoing[table], func(fk views.ForeignKey) bool { return isOther(fk.RefTable) && !namesEditor(fk) })
}
