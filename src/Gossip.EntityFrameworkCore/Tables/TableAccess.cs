using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Reads and writes the tables of this package without the rules that an application has for its
/// own entities: query filters, the change tracker and everything that runs in a save.
/// </summary>
internal static class TableAccess
{
    public static IQueryable<T> Rows<T>(this DbContext db)
        where T : class => db.Set<T>().IgnoreQueryFilters().IgnoreAutoIncludes().AsNoTracking();

    public static IQueryable<OutboxMessage> MessagesWithIds(this DbContext db, List<long> ids) =>
        db.Rows<OutboxMessage>().WithIds(db, ids);

    public static IQueryable<OutboxMessage> WithIds(
        this IQueryable<OutboxMessage> rows, DbContext db, List<long> ids) =>
        Providers.HasListParameters(db)
            ? rows.Where(row => EF.Parameter(ids).Contains(row.Id))
            : rows.Where(row => ids.Contains(row.Id));

    public static Task<int> DeleteMessagesAsync(
        this DbContext db, List<long> ids, CancellationToken stop) =>
        ids.Count == 0 ? Task.FromResult(0)
        : Providers.TranslatesDeletions(db) ? db.MessagesWithIds(ids).ExecuteDeleteAsync(stop)
        : DeleteAsync<OutboxMessage>(
            db, nameof(OutboxMessage.Id), $"IN ({string.Join(',', ids)})", [], stop);

    public static Task<int> DeleteRecordsUpToAsync(
        this DbContext db, long time, CancellationToken stop) => Providers.TranslatesDeletions(db)
        ? db.Rows<InboxRecord>().Where(record => record.HandledAt <= time).ExecuteDeleteAsync(stop)
        : DeleteAsync<InboxRecord>(
            db, nameof(InboxRecord.HandledAt), FormattableString.Invariant($"<= {time}"), [], stop);

    public static Task<int> DeleteTopicAsync(this DbContext db, string topic) =>
        DeleteAsync<OutboxTopic>(db, nameof(OutboxTopic.Topic), "= {0}", [topic], default);

    public static Task<int> DeleteOtherTopicsAsync<T>(this DbContext db, string topic) =>
        DeleteAsync<T>(db, nameof(OutboxTopic.Topic), "<> {0}", [topic], default);

    public static IQueryable<InboxRecord> WithKeys(
        this IQueryable<InboxRecord> rows, DbContext db, List<string> keys) => keys is [var key]
        ? rows.Where(row => row.IdempotencyKey == key)
        : Providers.HasListParameters(db)
            ? rows.Where(row => EF.Parameter(keys).Contains(row.IdempotencyKey))
            : rows.Where(row => keys.Contains(row.IdempotencyKey));

    /// <exception cref="DbException">The key exists, or the database has failed.</exception>
    public static Task InsertAsync<T>(this DbContext db, T row, CancellationToken stop)
        where T : class => db.InsertAllAsync([row], stop);

    /// <summary>Inserts rows in their order, with few statements.</summary>
    /// <exception cref="DbException">A key exists, or the database has failed.</exception>
    public static async Task InsertAllAsync<T>(this DbContext db, T[] rows, CancellationToken stop)
        where T : class
    {
        if (!db.Database.IsRelational())
        {
            // The in-memory provider of unit tests has no other way.
            var entries = Array.ConvertAll(rows, db.Add);
            await db.SaveChangesAsync(stop).ConfigureAwait(false);
            Array.ForEach(entries, entry => entry.State = EntityState.Detached);
            return;
        }

        var table = db.Model.FindEntityType(typeof(T))!;
        var columns = table.GetProperties().Where(NeedsValue).ToList();
        var sql = db.GetService<ISqlGenerationHelper>();
        var head =
            $"INSERT INTO {sql.DelimitIdentifier(table.GetTableName()!, table.GetSchema())} ("
            + string.Join(", ", columns.Select(c => sql.DelimitIdentifier(c.GetColumnName())))
            + ") VALUES ";
        using var command = db.Database.GetDbConnection().CreateCommand();
        foreach (var chunk in rows.Chunk(Providers.RowsInInsert(db)))
        {
            // The rows share the parameters for their equal values.
            Dictionary<(IProperty, object?), string> places = [];
            List<object> parameters = [];
            var statement = head + string.Join(", ", chunk.Select(row =>
                $"({string.Join(", ", columns.Select(c => PlaceOf(c, ValueOf(db, c, row))))})"));
            await db.Database.ExecuteSqlRawAsync(statement, parameters, stop)
                .ConfigureAwait(false);

            string PlaceOf(IProperty column, object? value)
            {
                if (places.TryAdd((column, value), $"{{{parameters.Count}}}"))
                {
                    var name = sql.GenerateParameterName($"p{parameters.Count}");
                    parameters.Add(column.GetRelationalTypeMapping()
                        .CreateParameter(command, name, value, column.IsNullable));
                }

                return places[(column, value)];
            }
        }
    }

    private static Task<int> DeleteAsync<T>(
        DbContext db, string property, string condition, object[] values, CancellationToken stop)
    {
        var table = db.Model.FindEntityType(typeof(T))!;
        var sql = db.GetService<ISqlGenerationHelper>();
        var statement =
            $"DELETE FROM {sql.DelimitIdentifier(table.GetTableName()!, table.GetSchema())} WHERE "
            + $"{sql.DelimitIdentifier(table.FindProperty(property)!.GetColumnName())} {condition}";
        return db.Database.ExecuteSqlRawAsync(statement, values, stop);
    }

    private static bool NeedsValue(IProperty column) => column.IsShadowProperty()
        ? !column.IsNullable && !column.ValueGenerated.HasFlag(ValueGenerated.OnUpdate)
            && column.GetDefaultValueSql() is null && !column.TryGetDefaultValue(out _)
        : column.PropertyInfo?.Name != nameof(OutboxMessage.Id);

    /// <summary>A column that the application has added to all tables gets an empty value.
    /// </summary>
    private static object? ValueOf(DbContext db, IProperty column, object row)
    {
        var type = Nullable.GetUnderlyingType(column.ClrType) ?? column.ClrType;
        return column.PropertyInfo is { } property ? property.GetValue(row)
            : type == typeof(string) ? ""
            : type == typeof(byte[]) ? Array.Empty<byte>()
            : type == typeof(DateTime)
                ? DateTime.SpecifyKind(DateTime.UnixEpoch, Providers.TimeKindOf(db, column))
            : type.IsValueType ? Activator.CreateInstance(type)
            : null;
    }
}
