using System.Globalization;

namespace Gossip.Actors.Features.Requests;

/// <summary>The names are sent between nodes. A node ignores a kind that it does not know.
/// </summary>
internal enum EnvelopeKind
{
    /// <summary>Asks all responders whether they take a content type and a subject.</summary>
    Probe,

    /// <summary>Answers a probe with yes, and with a reading of the responder's clocks.</summary>
    Offer,

    /// <summary>Answers a probe with no.</summary>
    Pass,

    /// <summary>A request for one responder, with a deadline on that responder's clocks.</summary>
    Request,

    /// <summary>The handler's result.</summary>
    Reply,

    /// <summary>The handler's exception.</summary>
    Error,

    /// <summary>Why the responder's node could not get a result from the handler.</summary>
    Failure,

    /// <summary>The request was not started and never will be, so another responder can take it.
    /// </summary>
    Decline,

    /// <summary>The responder has stopped, and declines every request that it has not answered.
    /// </summary>
    Gone,

    /// <summary>Names an <see cref="Obstacle"/> to the requests that a responder has not answered.
    /// </summary>
    Notice,
}

/// <summary>
/// The first header of each message in a topic of requests. Callers and responders have random
/// numbers that end with their process, so nothing is handled again after a restart or a restore.
/// </summary>
/// <param name="Kind">What the message is.</param>
/// <param name="From">The sender's number.</param>
/// <param name="To">The recipient's number, or 0 for everybody.</param>
/// <param name="Call">The caller's number for a request, or the time of its probe.</param>
/// <param name="Clocks">A reading of the responder's clocks; only in offers and requests.</param>
internal readonly record struct Envelope(
    EnvelopeKind Kind, ulong From, ulong To, long Call, ClockReading Clocks = default)
{
    private const string Header = "gossip-request";

    /// <summary>Far from an overflow when two numbers are added or subtracted.</summary>
    private const long NumberMax = long.MaxValue / 4;

    public bool IsFromCaller => Kind is EnvelopeKind.Probe or EnvelopeKind.Request;

    /// <summary>Returns null for a message that is not valid. Later fields may be added.</summary>
    public static Envelope? Of(Payload message) =>
        message.Headers is [(Header, var text), ..]
        && text.Split(' ', 7) is [var kind, var from, var to, var call, var ticks, var time, ..]
        && Enum.TryParse<EnvelopeKind>(kind, out var known)
        && ulong.TryParse(from, NumberStyles.AllowHexSpecifier, null, out var sender)
        && ulong.TryParse(to, NumberStyles.AllowHexSpecifier, null, out var recipient)
        && (Parse(call), Parse(ticks), Parse(time)) is ({ } number, { } elapsed, { } wall)
            ? new(known, sender, recipient, number, new(new(elapsed), wall))
            : null;

    /// <summary>Returns a message without its envelope.</summary>
    public static Payload ContentOf(Payload message) =>
        message with { Headers = message.Headers.RemoveAt(0) };

    /// <summary>Addresses an answer to the sender of this message.</summary>
    public Envelope Answer(EnvelopeKind kind, ulong sender) => new(kind, sender, From, Call);

    public Payload Wrap(Payload? content = null)
    {
        var (ticks, time) = (Clocks.Elapsed.Ticks, Clocks.UnixMilliseconds);
        var text = string.Create(
            CultureInfo.InvariantCulture, $"{Kind} {From:x} {To:x} {Call} {ticks} {time}");
        return new(content?.Data ?? default, [new(Header, text), .. content?.Headers ?? []]);
    }

    private static long? Parse(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number)
        && number is >= -NumberMax and <= NumberMax
            ? number
            : null;
}
