using System.Globalization;

namespace Gossip.Actors.Protocol;

/// <summary>The parts of the id of a message: its entry, and its index there.</summary>
internal readonly record struct MessageReference(EntryId Entry, int Index)
{
    /// <summary>Returns null if the text is not the id of a message.</summary>
    public static MessageReference? Parse(string id) => id.Split(':') is [var entry, var place]
        && EntryId.TryParse(entry, out var entryId)
        && int.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
        && index < ProtocolLimits.PayloadsPerEntryMax
            ? new(entryId, index)
            : null;

    public override string ToString() => $"{Entry}:{Index}";
}
