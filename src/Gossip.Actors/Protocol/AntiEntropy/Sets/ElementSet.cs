namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>Distinct elements of 16 or 8 bytes each, ascending. It never changes.</summary>
internal sealed class ElementSet
{
    private readonly UInt128[] _elements;

    private ElementSet(UInt128[] elements, bool isShort) =>
        (_elements, IsShort) = (elements, isShort);

    /// <summary>Whether the elements have 8 bytes.</summary>
    public bool IsShort { get; }

    public int Count => _elements.Length;

    public ReadOnlySpan<UInt128> Elements => _elements;

    public static ElementSet Of(IEnumerable<UInt128> elements, bool isShort = false)
    {
        UInt128[] sorted = [.. elements];
        Array.Sort(sorted);
        var count = 0;
        foreach (var element in sorted)
        {
            if (count == 0 || sorted[count - 1] != element)
            {
                sorted[count++] = element;
            }
        }

        return new(sorted[..count], isShort);
    }

    public bool Contains(UInt128 element) => Array.BinarySearch(_elements, element) >= 0;
}
