using Gossip.Actors.Network.Remoting;

namespace Gossip.Tests.Remoting;

public sealed class EnvelopeTableTests
{
    private readonly EnvelopeTable _sender = new();
    private readonly EnvelopeTable _receiver = new();

    [Fact]
    public void A_repeated_envelope_takes_two_bytes() =>
        Assert.Equal([302, 2, 2], new[] { Send(1, 300), Send(1, 300), Send(1, 300) });

    [Fact]
    public void An_envelope_that_is_too_long_for_a_slot_is_always_sent_whole() =>
        Assert.Equal([1025, 1025], new[] { Send(1, 1025), Send(1, 1025) });

    [Fact]
    public void More_envelopes_than_slots_all_arrive_as_they_were_sent()
    {
        var random = new Random(1);

        var lengths = Enumerable.Range(0, 1000)
            .Select(_ => Send((byte)random.Next(1, 2 * EnvelopeTable.Slots), 10)).ToArray();

        Assert.Equal([2, 12], lengths[500..].Distinct().Order());
    }

    [Fact]
    public void The_receiver_may_change_an_envelope_without_changing_the_next()
    {
        byte[] envelope = [10, 1, 2];
        for (var i = 0; i < 3; i++)
        {
            var received = _receiver.Expand(_sender.Shorten(envelope));
            Assert.Equal(envelope, received.ToArray());
            System.Runtime.InteropServices.MemoryMarshal.AsMemory(received).Span.Clear();
        }
    }

    [Theory]
    [InlineData(5, 0)]
    [InlineData(EnvelopeTable.Slots, 10)]
    [InlineData(0, EnvelopeTable.EnvelopeBytesMax + 1)]
    public void An_empty_or_invalid_slot_and_a_long_envelope_are_refused(byte slot, int bytes)
    {
        byte[] frame = [0, slot, .. new byte[bytes]];

        Assert.Throws<FormatException>(() => _receiver.Expand(frame));
    }

    /// <summary>Checks that the envelope arrives, and returns the length of its frame.</summary>
    private int Send(byte content, int bytes)
    {
        var envelope = Enumerable.Repeat(content, bytes).ToArray();
        var frame = _sender.Shorten(envelope);
        Assert.Equal(envelope, _receiver.Expand(frame).ToArray());
        return frame.Length;
    }
}
