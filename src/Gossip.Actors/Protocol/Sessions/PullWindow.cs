namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Estimates how many bytes of entries may be requested on one link at a time: what the link
/// delivers in three round trips and one second. That keeps the link full, and other messages wait
/// only that long behind pages. Each answer is a sample of the delivery rate, as in BBR (Cardwell
/// et al., 2016). Bytes are counted before compression.
/// </summary>
internal sealed class PullWindow(GossipLimitOptions sizes)
{
    /// <summary>Pages into which the window is divided.</summary>
    public const int Pages = 4;

    /// <summary>One second at 32 kbit/s. Smaller pages would spend too much on envelopes.</summary>
    public const int PageBytesMin = 4096;

    /// <summary>The first page has half of this, which takes four seconds at 32 kbit/s.</summary>
    private const int InitialBytes = 32 * 1024;

    /// <summary>Bytes of an answer besides its entries, mostly Akka.Remote's envelope.</summary>
    private const int AnswerBytes = 256;

    /// <summary>A longer round trip is a queue or a busy peer, rather than a distance.</summary>
    private static readonly TimeSpan RoundTripMax = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan QueueTime = TimeSpan.FromSeconds(1);

    private TimeSpan _roundTrip = RoundTripMax;
    private TimeSpan _serviceTime;
    private long _entryBytes = PageBytesMin;

    /// <summary>The size of the window.</summary>
    public long Bytes { get; private set; } = InitialBytes;

    /// <summary>Bytes of all answers so far.</summary>
    public long Delivered { get; private set; }

    /// <summary>The size that a topic should aim at with each request.</summary>
    public int PageBytes => (int)Math.Min(UnclippedPageBytes, sizes.PageBytesMax);

    /// <summary>The limit in a request, with room for entries that are larger than expected.
    /// </summary>
    public int PageBytesMax => (int)(2 * UnclippedPageBytes);

    private long UnclippedPageBytes => Math.Max(Bytes / Pages, PageBytesMin);

    public void AddRoundTrip(TimeSpan sample) =>
        _roundTrip = sample < _roundTrip ? sample : _roundTrip;

    /// <summary>
    /// Records how long the peer took to read a page; zero if that was not measured. Smaller pages
    /// would not shorten that time, so the window allows for it.
    /// </summary>
    public void AddServiceTime(TimeSpan sample) =>
        _serviceTime = sample > _serviceTime ? sample : _serviceTime * 7 / 8;

    /// <summary>Estimates the bytes of the answer to a request for so many entries.</summary>
    public long Estimate(long entries) => AnswerBytes + Math.Min(
        Math.Min(entries, int.MaxValue) * _entryBytes,
        Math.Max(_entryBytes, Math.Min(PageBytesMax, sizes.PageBytesMax)));

    /// <summary>Adapts the window to an answer.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="elapsed">The time since its request was sent.</param>
    /// <param name="deliveredBefore">The value of <see cref="Delivered"/> at that moment.</param>
    public void Add(GossipMessage.PullResponse answer, TimeSpan elapsed, long deliveredBefore)
    {
        var bytes = AnswerBytes + answer.Entries.Sum(entry => (long)entry.Size);
        Delivered += bytes;
        if (!answer.Entries.IsEmpty)
        {
            _entryBytes = Math.Max((bytes - AnswerBytes) / answer.Entries.Length, _entryBytes / 2);
        }

        AddRoundTrip(elapsed);
        var horizon = 3 * _roundTrip + 2 * _serviceTime + QueueTime;
        var rate = (Delivered - deliveredBefore) / Math.Max(elapsed.TotalSeconds, 0.001);
        var target = (long)(rate * horizon.TotalSeconds);
        if (target > Bytes)
        {
            // A traffic shaper lets the first bytes pass at full speed, so growth is limited.
            Bytes = Math.Min(target, Bytes + 2 * bytes);
        }
        else if (elapsed > horizon)
        {
            // A low rate with a prompt answer only means that little was requested.
            Bytes = (Bytes + target) / 2;
        }

        // Credit is granted a quarter at a time, so the peer can always send three quarters.
        Bytes = Math.Max(2 * PageBytesMin, Math.Min(Bytes, sizes.CreditBytes / 4 * 3));
    }
}
