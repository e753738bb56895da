using System.Text;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Derives the message ids of what a consumer publishes for one input, so that another run, on any
/// node and for any copy of the input, gives an equal output the same id. An id includes the
/// content, and only equal outputs are counted, so an output is never taken for a different one.
/// Not thread-safe.
/// </summary>
internal sealed class DerivedIds
{
    /// <summary>Has the length of an id, so that a message can be validated before it gets one.
    /// </summary>
    public const string Placeholder = "00000000000000000000000000000000";

    private readonly Dictionary<UInt128, int> _counts = [];
    private readonly string _source;

    private DerivedIds(string source) => _source = source;

    /// <summary>
    /// Names the input by the key of its copies, and by their period, because an id that is used
    /// again has the same key. If its id does not count, the input is named by its place, so that
    /// a stranger hides no output.
    /// </summary>
    /// <exception cref="GossipException">store-….</exception>
    public static async Task<DerivedIds> CreateAsync(
        string consumer, ConsumedMessage input, MessageIdIndex index, CancellationToken stop)
    {
        var (topic, entry, _, payload) = input;
        var period = await index.PeriodOfUseAsync(topic, entry, payload, stop)
            .ConfigureAwait(false);
        var name = period is null
            ? input.Place
            : $"{IdempotencyKeys.SharedBy(entry.SignedHeader.Topic, payload)}\n{period}";
        return new($"{consumer}\n{name}");
    }

    /// <summary>
    /// Names a batch by all its inputs. Nothing tells which of them has caused an output, so any
    /// shorter name could hide the output for an input that only a later batch has.
    /// </summary>
    public static DerivedIds ForBatch(string consumer, IEnumerable<ConsumedMessage> inputs) => new(
        $"{consumer}\nbatch\n{HashOf(string.Join('\n', inputs.Select(input => input.Place)))}");

    /// <summary>
    /// Returns the hash that equal outputs share. A timer is told from others by its key, or else
    /// by its delay, although neither is part of its content.
    /// </summary>
    public static UInt128 KindOf(TopicName topic, Payload output, TimeSpan? delay = null)
    {
        var timer = output.HeaderOf(Payload.DelayKeyHeader) is { } key ? $"key {key}"
            : delay > TimeSpan.Zero ? $"delay {delay.Value.Ticks}"
            : output.HeaderOf(Payload.DueHeader);
        return HashOf($"{topic}\n{IdentifiedMessage.ContentOf(output.WithMessageId(""))}\n{timer}");
    }

    /// <summary>Returns the id of the next output of a kind.</summary>
    public string Next(UInt128 kind)
    {
        var number = _counts[kind] = _counts.GetValueOrDefault(kind) + 1;
        return $"{HashOf($"{_source}\n{kind}\n{number}"):x32}";
    }

    private static UInt128 HashOf(string text) =>
        Hash.Of("gossip/derived-id/1", Encoding.UTF8.GetBytes(text)).Prefix;
}

/// <summary>The message that a consumer group or a topic actor is handling.</summary>
internal readonly record struct ConsumedMessage(
    TopicName Topic, Entry Entry, int Index, Payload Payload)
{
    /// <summary>Names this copy of the message on every node.</summary>
    public string Place => $"{Entry.Id}\n{Index}";
}
