namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Encodes messages for one link: in frames that the peer takes, and compressed where both sides
/// want that.
/// </summary>
internal sealed class OutboundEncoder(Link link, GossipOptions options)
{
    /// <summary>Bytes kept free in a page for all but its entries, headers and proofs.</summary>
    private const int EnvelopeBytes = 16 * 1024;

    private bool _compresses;
    private bool _usesShortForms;
    private int _frameBytesMax = options.Sizes.FrameBytesMax;

    /// <summary>Applies the frame size and the encodings of the peer's hello.</summary>
    public void Heed(GossipMessage.Hello hello)
    {
        _compresses = hello.TakesCompressed && options.Compression != Compression.Off;
        _usesShortForms = !hello.IsBasic;
        _frameBytesMax = Math.Min(hello.FrameBytesMax, options.Sizes.FrameBytesMax);
    }

    public void Say(GossipMessage message, TopicTokens? names, Outbox outbox)
    {
        var isWorthIt = _compresses
            && (options.Compression == Compression.All || message is GossipMessage.PullResponse);
        var frame = isWorthIt
            ? CompressedFrame.Of(MessageCodec.Encode(Fitting(message), names), _usesShortForms)
            : _usesShortForms && message is GossipMessage.Announcement pushed
                && pushed.Entries.All(ShortEntry.IsSmall)
            ? MessageEncoder.EncodeShort(pushed, names)
            : MessageEncoder.EncodeSharing(Fitting(message), names);
        var transmit = Effect.Transmit.Of(link, message, frame);
        outbox.Add(transmit with { HasShortEnvelope = _usesShortForms });
        MessageCounters.CountSent(message, frame.Length, outbox);
    }

    /// <summary>
    /// Clips a page to the frames that both sides take; other messages fit always. What does not
    /// fit is requested again, as after any page that ended.
    /// </summary>
    private GossipMessage Fitting(GossipMessage message)
    {
        if (message is not GossipMessage.PullResponse page)
        {
            return message;
        }

        var room = (long)_frameBytesMax - EnvelopeBytes
            - page.Headers.Concat(page.Proofs.SelectMany(p => new[] { p.First, p.Second }))
                .Sum(h => h.HeaderBytes.Length + h.Signature.Length
                    + WireLimits.ItemOverheadBytes);
        var overhead =
            WireLimits.ItemOverheadBytes + (page.Ages is null ? 0 : EntryAgeFormat.RunBytesMax);
        var count = page.Entries.TakeWhile(e => (room -= e.Size + overhead) >= 0).Count();
        return count == page.Entries.Length
            ? page
            : page with { Entries = page.Entries[..Math.Max(1, count)] };
    }
}
