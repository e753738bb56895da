using Gossip.Actors.Protocol.AntiEntropy.Sets;

namespace Gossip.Tests.SetReconciliation;

public sealed class SipHashTests
{
    /// <summary>The key 00 01 … 0f, as a little-endian number.</summary>
    private static readonly UInt128 Key = new(0x0f0e0d0c0b0a0908, 0x0706050403020100);

    /// <summary>vectors_sip64 of the reference implementation: messages 00 01 02 …</summary>
    [Theory]
    [InlineData(0, 0x726fdb47dd0e0e31UL)]
    [InlineData(1, 0x93f5f5799a932462UL)]
    [InlineData(2, 0x3f2acc7f57c29bdbUL)]
    [InlineData(3, 0xb8ad50c6f649af94UL)]
    [InlineData(4, 0x7127512f72f27cceUL)]
    [InlineData(5, 0x0e3ea96b5304a7d0UL)]
    [InlineData(6, 0xe612a3cb9ecba951UL)]
    [InlineData(7, 0xb78dbfaf3a8d83bdUL)]
    public void The_reference_implementation_has_the_same_hashes(int words, ulong hash) =>
        Assert.Equal(hash, new SipHash(Key).OfWords(
            [.. Enumerable.Range(0, words).Select(i =>
                0x0706050403020100 + ((ulong)i * 0x0808080808080808))]));

    [Fact]
    public void An_element_is_sixteen_bytes() =>
        Assert.Equal(0x3f2acc7f57c29bdbUL, new SipHash(Key).Of(Key));
}
