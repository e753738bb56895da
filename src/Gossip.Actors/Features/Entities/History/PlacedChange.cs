using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Serialization;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>
/// Place of a change in the one order of an entity: by stamp, then author, log and slot.
/// </summary>
internal sealed record ChangePlace(ulong Stamp, Did Author, UInt128 Log, Slot Slot)
    : IComparable<ChangePlace>
{
    /// <summary>
    /// Bits below a stamp's milliseconds. Above the last time that an entry can have there is room
    /// for 2^60 changes, so nobody can fill the end of the order.
    /// </summary>
    public const int CounterBits = 16;

    [JsonIgnore]
    public long Milliseconds => (long)(Stamp >> CounterBits);

    public int CompareTo(ChangePlace? other)
    {
        if (other is null)
        {
            return 1;
        }

        var order = Stamp.CompareTo(other.Stamp);
        order = order != 0 ? order : Author.CompareTo(other.Author);
        order = order != 0 ? order : Log.CompareTo(other.Log);
        return order != 0 ? order : Slot.CompareTo(other.Slot);
    }
}

/// <summary>A change with its place, and what its writer had applied.</summary>
/// <param name="Change">The change.</param>
/// <param name="Place">Its place in the order.</param>
/// <param name="Seen">Other logs, with the last entry of each that the writer had applied.</param>
internal sealed record PlacedChange(
    EntityChange Change, ChangePlace Place, ImmutableArray<SeenLog> Seen)
{
    private UInt128? _digest;

    /// <summary>Its share in the digest of an entity's events.</summary>
    public UInt128 Digest => _digest ??= Hash.Of(
        "gossip/event/1", Encoding.ASCII.GetBytes($"{Change.Entry:x32}.{Change.Payload}")).Prefix;

    /// <summary>Its events, once they were read, if they are short enough to be kept.</summary>
    public object? Decoded { get; set; }

    /// <summary>The last entry of another log that the writer had applied; 0: none.</summary>
    public long SeenOf(UInt128 log)
    {
        foreach (var (other, seq) in Seen)
        {
            if (other == log)
            {
                return seq;
            }
        }

        return 0;
    }
}
