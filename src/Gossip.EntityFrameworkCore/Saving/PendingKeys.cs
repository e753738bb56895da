using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Gossip.EntityFrameworkCore;

/// <summary>Refuses a message that names an entity before the database has generated its key.
/// </summary>
/// <remarks>
/// It reads the JSON, which also covers nested objects, lists and keys with a type of their own.
/// </remarks>
internal static class PendingKeys
{
    /// <exception cref="InvalidOperationException">The message has such a key.</exception>
    public static void ThrowIfMissingIn(byte[] message, DbContext db)
    {
        if (FindZeroIds(message) is not { } names)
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
                $"The message's '{property}' is zero, because the database has not yet generated "
                + $"the key of the new {entity}. Call SaveChanges before you create the message, "
                + "and again after you publish it. Outside the inbox, do both in one transaction. "
                + "Alternatively, create the key yourself, for example with Guid.CreateVersion7.");
        }
    }

    private static bool Names(string name, IEntityType type, IProperty key)
    {
        var plain = string.Concat(name.Where(char.IsLetterOrDigit));
        string[] candidates =
        [
            "Id", key.Name,
            .. type.GetAllBaseTypesInclusive().Select(each => $"{each.ClrType.Name}Id"),
        ];
        return candidates.Contains(plain, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Returns null if there are none, or if the message is not a JSON object.</summary>
    private static List<string>? FindZeroIds(byte[] message)
    {
        // Nearly every message is ruled out by one quick search.
        var text = message.AsSpan();
        if (text is not [(byte)'{', ..] || (text.IndexOf(":0"u8) < 0 && text.IndexOf(":\"0"u8) < 0
            && text.IndexOf(": 0"u8) < 0 && text.IndexOf(": \"0"u8) < 0))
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
                var inner = Is(property.Name, "Id") ? name + property.Name
                    : Is(property.Name, "Value") ? name
                    : property.Name;
                Collect(property.Value, inner, names);
            }
        }
        else if (name.EndsWith("Id", StringComparison.OrdinalIgnoreCase)
            && value.ToString() is "0" or "00000000-0000-0000-0000-000000000000")
        {
            names.Add(name);
        }

        static bool Is(string one, string other) =>
            one.Equals(other, StringComparison.OrdinalIgnoreCase);
    }
}
