using System.Globalization;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>The parts of the id of a message: its entry, and its index there.</summary>
internal readonly record struct MessageReference(EntryId Entry, int Index)
{
    /// <summary>Begins the message id of a copy whose withdrawn original has none.</summary>
    public const string CopyIdPrefix = "withdrawn/";

    /// <summary>Returns null if the text is not the id of a message.</summary>
    public static MessageReference? Parse(string id) => id.Split(':') is [var entry, var place]
        && EntryId.TryParse(entry, out var entryId)
        && int.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
        && index < ProtocolLimits.PayloadsPerEntryMax
            ? new(entryId, index)
            : null;

    /// <summary>Returns the original in an id that was given to a copy; null for other ids.
    /// </summary>
    public static MessageReference? OriginalNamedBy(string messageId) =>
        messageId.StartsWith(CopyIdPrefix, StringComparison.Ordinal)
        && messageId.Split('/') is [_, var original, _]
            ? Parse(original)
            : null;

    public override string ToString() => $"{Entry}:{Index}";
}
