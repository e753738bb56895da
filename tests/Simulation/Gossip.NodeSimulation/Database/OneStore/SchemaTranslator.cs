using System.Data.Common;
using System.Reflection;
using System.Text.RegularExpressions;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Shared;
using Gossip.Actors.Storage.Sql;

namespace Gossip.NodeSimulation;

/// <summary>
/// Follows the statements with which the product creates its shared tables in PostgreSQL, and
/// derives the same tables for SQLite, which cannot alter a key.
/// </summary>
internal sealed partial class SchemaTranslator : SqlSession
{
    private readonly OrderedDictionary<string, Table> _tables = [];
    private readonly List<string> _others = [];

    private SchemaTranslator()
    {
    }

    /// <summary>Creates the tables. Their mark of the server's run is empty.</summary>
    public static string Definition => field ??= Translate();

    public override void Execute(string sql)
    {
        var plain = Ignored().Replace(sql.Replace(SharedSchema.RunMark, "''"), "");
        foreach (var statement in Split(Spaces().Replace(plain, " "), ';'))
        {
            Follow(statement);
        }
    }

    public override int Change(string sql, params object?[] values) => throw Unknown(sql);

    public override long RowId(string sql, params object?[] values) => throw Unknown(sql);

    public override IEnumerable<DbDataReader> Rows(string sql, params object?[] values) =>
        throw Unknown(sql);

    public override void Begin(bool writes) => throw Unknown("BEGIN");

    public override void Commit() => throw Unknown("COMMIT");

    public override void Rollback() => throw Unknown("ROLLBACK");

    public override void Dispose()
    {
    }

    private static string Translate()
    {
        using var schema = new SchemaTranslator();
        PostgresSchema.CreateTables(schema, Read<int>("BaseVersion"));
        schema.Execute(SqlActorRows.Definition);
        schema.Execute(Read<string>("Changes"));
        var tables = schema._tables.Select(
            table => $"CREATE TABLE {table.Key}({string.Join(", ", table.Value.Parts)})");
        return string.Join(";\n", tables.Concat(schema._others));
    }

    private static T Read<T>(string name) => (T)typeof(SharedSchema)
        .GetField(name, BindingFlags.Static | BindingFlags.NonPublic)!.GetValue(null)!;

    private static NotSupportedException Unknown(string sql) =>
        new($"The simulated server cannot translate this part of the schema: {sql}");

    /// <summary>Splits a text outside of parentheses.</summary>
    private static IEnumerable<string> Split(string text, char separator)
    {
        var (depth, start) = (0, 0);
        for (var i = 0; i <= text.Length; i++)
        {
            var next = i < text.Length ? text[i] : separator;
            depth += next == '(' ? 1 : next == ')' ? -1 : 0;
            if (next == separator && depth == 0)
            {
                if (text[start..i].Trim() is { Length: > 0 } part)
                {
                    yield return part;
                }

                start = i + 1;
            }
        }
    }

    private void Follow(string statement)
    {
        if (CreateTable().Match(statement) is { Success: true, Groups: [_, var name, var parts] })
        {
            var table = _tables[name.Value] = new(name.Value);
            Split(parts.Value, ',').ToList().ForEach(table.Add);
            return;
        }

        switch (statement.Split(' '))
        {
            case ["ALTER", "TABLE", var table, .. var changes]:
                Split(string.Join(' ', changes), ',').ToList().ForEach(_tables[table].Alter);
                break;
            case ["CREATE", "INDEX" or "UNIQUE", ..] or ["DROP", "INDEX", ..]:
            case ["INSERT", ..] when statement.Contains(" VALUES", StringComparison.Ordinal):
                _others.Add(statement);
                break;
            case ["CREATE", "FUNCTION" or "PROCEDURE", ..]:
                // OneStoreWriter takes their place.
                break;
            case ["INSERT" or "UPDATE" or "SELECT", ..]:
                // These migrate rows, and there are none.
                break;
            default:
                throw Unknown(statement);
        }
    }

    /// <summary>Matches the bodies of functions, comments and collations.</summary>
    [GeneratedRegex("""\$\$[\s\S]*?\$\$|--.*| COLLATE "C"(?=\W)""")]
    private static partial Regex Ignored();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();

    [GeneratedRegex(@"^CREATE TABLE (?:IF NOT EXISTS )?(\w+) ?\((.*?)\)(?: WITH \(.*\))?$")]
    private static partial Regex CreateTable();

    private sealed class Table(string name)
    {
        private readonly OrderedDictionary<string, string> _columns = [];

        /// <summary>By the names that PostgreSQL gives them.</summary>
        private readonly OrderedDictionary<string, string> _keys = [];

        public IEnumerable<string> Parts => _columns.Values.Concat(_keys.Values);

        public void Add(string part)
        {
            switch (part.Split([' ', '(', ')', ','], StringSplitOptions.RemoveEmptyEntries))
            {
                case ["PRIMARY", "KEY", ..]:
                    _keys.Add($"{name}_pkey", part);
                    break;
                case ["UNIQUE", .. var columns]:
                    _keys.Add($"{name}_{string.Join('_', columns)}_key", part);
                    break;
                case [var column, "bigserial", "PRIMARY", "KEY"]:
                    // Like a sequence, this does not use the number of a deleted row again.
                    _columns.Add(column, $"{column} INTEGER PRIMARY KEY AUTOINCREMENT");
                    break;
                case [var column, "bigint" or "integer" or "text" or "bytea" or "boolean", ..]:
                    AddColumn(column, part);
                    break;
                default:
                    throw Unknown(part);
            }
        }

        public void Alter(string change)
        {
            switch (change.Split(' '))
            {
                case ["ADD", .. var words]:
                    Add(string.Join(' ', words is ["COLUMN", .. var rest] ? rest : words));
                    break;
                case ["DROP", "CONSTRAINT", var key] when _keys.Remove(key):
                case ["DROP", .., var column] when _columns.Remove(column):
                case ["REPLICA" or "SET", ..] or ["ALTER", _, "SET", "STORAGE", _]:
                    break;
                default:
                    throw Unknown(change);
            }
        }

        private void AddColumn(string column, string definition)
        {
            string[] keys = ["PRIMARY KEY", "UNIQUE"];
            foreach (var key in keys.Where(definition.Contains))
            {
                Add($"{key}({column})");
            }

            _columns.Add(column, definition
                .Replace(" PRIMARY KEY", " NOT NULL")
                .Replace(" UNIQUE", "")
                .Replace(" bytea", " BLOB")
                .Replace("decode(repeat('00', 32), 'hex')", "(zeroblob(32))"));
        }
    }
}
