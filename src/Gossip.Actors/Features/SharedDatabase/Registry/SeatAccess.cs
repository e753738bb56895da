namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>Decides which role owns the schema of the seats, and so who can use it.</summary>
internal static class SeatAccess
{
    /// <summary>Services with different logins can use each other's tables if one role owns all.
    /// </summary>
    public const string UseOwnerRole = $"""
        DO $$ BEGIN
            PERFORM set_config('role', pg_get_userbyid(nspowner), false) FROM pg_namespace
            WHERE nspname = '{Schema}' AND pg_has_role(nspowner, 'MEMBER');
        EXCEPTION WHEN insufficient_privilege THEN NULL;
        END $$
        """;

    /// <summary>Only a superuser can give a schema to a role of which it is not a member.</summary>
    public const string HowToCreate = "Have an administrator run: GRANT ROLE_OF_THE_SERVICE TO "
        + $"CURRENT_USER; CREATE SCHEMA {Schema} AUTHORIZATION ROLE_OF_THE_SERVICE. The role of a "
        + "second service must be a member of the role that owns the schema";

    private const string Schema = SeatSchema.Name;

    /// <summary>
    /// Logins that rotate are members of the database's owner, so the schema is given to that role.
    /// A superuser counts as a member of every role, and keeps the schema to itself.
    /// </summary>
    private const string Create = $"""
        DO $$
        DECLARE owner name := (
            SELECT pg_get_userbyid(datdba) FROM pg_database
            WHERE datname = current_database() AND pg_has_role(datdba, 'USAGE')
            AND NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user));
        BEGIN
            EXECUTE format(
                'CREATE SCHEMA {Schema} AUTHORIZATION %I', coalesce(owner, current_user));
        EXCEPTION WHEN insufficient_privilege THEN CREATE SCHEMA {Schema};
        END $$
        """;

    private const string FindForeignOwner = $"""
        SELECT quote_ident(pg_get_userbyid(nspowner)), quote_ident(session_user)
        FROM pg_namespace WHERE nspname = '{Schema}' AND NOT has_schema_privilege(oid, 'USAGE')
        """;

    /// <summary>
    /// Creates the schema if it is missing, and switches to its owner. IF NOT EXISTS would need the
    /// right to create it, also where it exists.
    /// </summary>
    /// <exception cref="StoreException">The schema belongs to an unrelated role.</exception>
    public static void Enter(SqlSession session, string database)
    {
        if (session.Scalar($"SELECT 1 FROM pg_namespace WHERE nspname = '{Schema}'") is null)
        {
            PostgresTables.CreateSchema(session, Create, database);
        }

        session.Execute(UseOwnerRole);
        var foreign = session.Rows(FindForeignOwner)
            .Select(row => (Owner: row.GetString(0), Login: row.GetString(1))).ToList();
        if (foreign is [var (owner, login)])
        {
            throw new StoreException(
                StoreFault.ReadOnly,
                $"The schema {Schema} in the database '{database}' belongs to the role {owner}, "
                + $"which {login} cannot use. Have an administrator run: GRANT {owner} TO {login}. "
                + "If logins rotate, give all that the former one owns to a role of which each is "
                + $"a member: REASSIGN OWNED BY {owner} TO ROLE_OF_THE_SERVICE.");
        }
    }
}
