using System.Runtime.InteropServices;
using Gossip.Actors.Protocol.AntiEntropy.Sets;

namespace Gossip.Tests.SetReconciliation;

/// <summary>Two sets, and which elements only one of them has.</summary>
internal sealed record SetPair(
    UInt128[] Common, UInt128[] OnlyA, UInt128[] OnlyB, bool IsShort = false)
{
    public ElementSet A { get; } = ElementSet.Of(Common.Concat(OnlyA), IsShort);

    public ElementSet B { get; } = ElementSet.Of(Common.Concat(OnlyB), IsShort);

    /// <summary>The same with the last 8 bytes of each element.</summary>
    public SetPair Shortened() => new(
        [.. Common.Select(e => (UInt128)(ulong)e)],
        [.. OnlyA.Select(e => (UInt128)(ulong)e)],
        [.. OnlyB.Select(e => (UInt128)(ulong)e)],
        IsShort: true);

    public static SetPair Draw(Random random, int common, int onlyA, int onlyB) =>
        new(Elements(random, common), Elements(random, onlyA), Elements(random, onlyB));

    public static UInt128[] Elements(Random random, int count)
    {
        var elements = new UInt128[count];
        random.NextBytes(MemoryMarshal.AsBytes(elements.AsSpan()));
        return elements;
    }

    public static UInt128 Element(Random random) => Elements(random, 1)[0];
}
