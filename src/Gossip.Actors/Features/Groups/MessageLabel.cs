using System.Text;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>Names the type and the partition key of a message, after its id in a sentence.
/// </summary>
internal static class MessageLabel
{
    /// <summary>Longer values would hide the rest of the sentence.</summary>
    private const int CharactersMax = 100;

    public static string Of(GroupDelivery delivery) => Of(delivery.Entry.Payloads[delivery.Index]);

    /// <summary>Returns a text that begins with a space; empty without a type and a key.</summary>
    public static string Of(Payload message) =>
        (MessageTypes.NameOf(message), message.HeaderOf(Buckets.KeyHeader)) switch
        {
            ({ } type, { } key) => $" (type '{Clean(type)}', key '{Clean(key)}')",
            ({ } type, null) => $" (type '{Clean(type)}')",
            (null, { } key) => $" (key '{Clean(key)}')",
            _ => "",
        };

    /// <summary>Authors choose these texts, which must not leave their line or quotes.</summary>
    private static string Clean(string text)
    {
        Rune[] start = [.. text.EnumerateRunes().Take(CharactersMax + 1)];
        var shown = start.Take(CharactersMax)
            .Select(rune => rune.Value == ' ' || NodeName.IsPrintable($"{rune}") ? $"{rune}" : "?");
        return string.Concat(shown).Replace('\'', '?')
            + (start.Length > CharactersMax ? "…" : "");
    }
}
