using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>The types of messages that a worker handles, as other workers are told.</summary>
/// <param name="IsAll">Whether it may handle a message of any type.</param>
/// <param name="Types">
/// One number for each type: a hash of its name in the upper half. The lower half is 0 if the
/// worker handles every message of that name, or else a hash of the subtype that it handles.
/// </param>
internal sealed record TypeSelection(bool IsAll, ImmutableArray<ulong> Types)
{
    /// <summary>Takes 8 KiB of a status.</summary>
    public const int TypesMax = 1024;

    public static readonly TypeSelection All = new(true, []);
    public static readonly TypeSelection None = new(false, []);

    private const ulong NameBits = 0xffffffff00000000;

    /// <summary>
    /// Beyond the limit, the selection claims all types, and one hash of the whole list lets
    /// workers with equal lists recognize each other.
    /// </summary>
    /// <param name="types">Each name, and the subtype if not all its messages are handled.</param>
    public static TypeSelection Of(IEnumerable<(string? Name, string? Subtype)> types)
    {
        ImmutableArray<ulong> numbers =
        [
            .. types.Select(type => HashOf(type.Name)
                | (type.Subtype is null ? 0 : (Buckets.HashOf(type.Subtype) & ~NameBits) | 1))
                .Order(),
        ];
        return numbers.Length <= TypesMax
            ? new(false, numbers)
            : new(true, [Buckets.HashOf(MemoryMarshal.AsBytes(numbers.AsSpan()))]);
    }

    /// <summary>Whether it has any messages of a type; null stands for those without one.</summary>
    public bool Includes(string? name)
    {
        var hash = HashOf(name);
        return IsAll || Types.Any(type => (type & NameBits) == hash);
    }

    /// <summary>Returns the types of which the other selection may lack some messages.</summary>
    public TypeSelection Except(TypeSelection other)
    {
        if (this == other || other == All)
        {
            return None;
        }

        var covered = other.Types.ToHashSet();
        var rest = Types.RemoveAll(t => covered.Contains(t) || covered.Contains(t & NameBits));
        return IsAll ? All : new(false, rest);
    }

    public TypeSelection Union(TypeSelection other)
    {
        ImmutableArray<ulong> types = [.. Types.Union(other.Types).Order()];
        return IsAll || other.IsAll || types.Length > TypesMax ? All : new(false, types);
    }

    public bool Equals(TypeSelection? other) =>
        IsAll == other?.IsAll && Types.AsSpan().SequenceEqual(other.Types.AsSpan());

    public override int GetHashCode() => Types.Length;

    private static ulong HashOf(string? name) => Buckets.HashOf(name ?? "") & NameBits;
}
