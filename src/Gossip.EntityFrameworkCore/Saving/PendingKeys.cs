using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Gossip.EntityFrameworkCore;

/// <summary>Refuses a message that names an entity before the database has generated its key.
/// </summary>
/// <remarks>
/// It reads the JSON, which also covers nested objects, lists and keys with a type of their own.
/// </remarks>
internal static partial class PendingKeys
{
    private const string IdOption = "PublishOptions.MessageId";
    private const string KeyOption = "PublishOptions.DelayKey";

    /// <summary>As in OrderId, OrderIds, and the Id in a list of Orders.</summary>
    private static readonly string[] Endings = ["Id", "Ids", "sId"];

    /// <summary>How a zero can begin in compact and in indented JSON.</summary>
    private static readonly byte[][] Zeros =
        [.. from before in ":[, " from quote in new[] { "", "\"" }
            select Encoding.ASCII.GetBytes($"{before}{quote}0")];

    /// <summary>Returns the names of the ids in a message and its options that are zero.</summary>
    public static string[] ListZeroIds(ReadOnlyMemory<byte> message, PublishOptions options)
    {
        List<string> names = FindZeroIds(message) ?? [];
        names.AddRange(IsZero(options.MessageId) ? [IdOption] : []);
        names.AddRange(IsZero(options.DelayKey) ? [KeyOption] : []);
        return [.. names];

        // Beside another number, a zero is more likely an index.
        static bool IsZero(string? text) => text is not null && LoneZero().IsMatch(text);
    }

    /// <exception cref="InvalidOperationException">The message has such a key.</exception>
    public static void ThrowIfMissingIn(IEnumerable<OutboxMessage> rows, DbContext db)
    {
        // The model rules out most names, and is much cheaper to search than a full context.
        var names = rows.SelectMany(row => row.ZeroIds).Distinct()
            .Where(name => db.Model.GetEntityTypes().Any(type =>
                type.FindPrimaryKey()?.Properties.Any(key => Names(name, type, key)) == true))
            .ToList();
        if (names.Count == 0)
        {
            return;
        }

        var waiting =
            from entry in db.ChangeTracker.Entries()
            where entry is { State: EntityState.Added, Entity: not OutboxMessage }
            from key in entry.Metadata.FindPrimaryKey()?.Properties ?? []
            where !key.IsShadowProperty() && entry.Property(key).IsTemporary
            from name in names
            where Names(name, entry.Metadata, key)
            select (Entity: entry.Metadata.ClrType.Name, Name: name);
        if (waiting.FirstOrDefault() is ({ } entity, var property))
        {
            throw new InvalidOperationException(
                $"The message's '{property}' has a zero, because the database has yet to generate "
                + $"the key of the new {entity}. Call SaveChanges before you create the message, "
                + "and again after you publish it. Outside the inbox, do both in one transaction. "
                + "Alternatively, create the key yourself, for example with Guid.CreateVersion7.");
        }
    }

    [GeneratedRegex(@"^(\D*[\W_])?0([\W_]\D*)?$")]
    private static partial Regex LoneZero();

    private static bool Names(string name, IEntityType type, IProperty key)
    {
        var plain = string.Concat(name.Where(char.IsLetterOrDigit));
        string[] candidates =
        [
            "Id", key.Name,
            .. from entity in type.GetAllBaseTypesInclusive()
               from ending in Endings
               select entity.ClrType.Name + ending,
        ];
        return name is IdOption or KeyOption
            || candidates.Contains(plain, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Returns null if there are none, or if the message is not a JSON object.</summary>
    private static List<string>? FindZeroIds(ReadOnlyMemory<byte> message)
    {
        // Most messages are ruled out by one quick search.
        if (message.Span is not [(byte)'{', ..]
            || !Array.Exists(Zeros, zero => message.Span.IndexOf(zero) >= 0))
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(message);
            List<string> names = [];
            Collect(document.RootElement, "", names);
            return names.Count == 0 ? null : names;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static void Collect(JsonElement value, string name, List<string> names)
    {
        if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in value.EnumerateArray())
            {
                Collect(item, name, names);
            }
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            // Both Order.Id and OrderId.Value stand for OrderId.
            foreach (var property in value.EnumerateObject())
            {
                var inner = Is(property.Name, "Id") ? $"{name}.{property.Name}".TrimStart('.')
                    : Is(property.Name, "Value") ? name
                    : property.Name;
                Collect(property.Value, inner, names);
            }
        }
        else if (name.TrimEnd('s').EndsWith("Id", StringComparison.OrdinalIgnoreCase)
            && value.ToString() is "0" or "00000000-0000-0000-0000-000000000000")
        {
            names.Add(name);
        }

        static bool Is(string one, string other) =>
            one.Equals(other, StringComparison.OrdinalIgnoreCase);
    }
}
