using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// Parses the query of a publish: acknowledgements, their timeout, and the publish key.
/// <c>acks=local</c> or <c>acks=peers(2)</c>, <c>acks-timeout=5s</c>, <c>key=order-17</c>.
/// </summary>
internal static class PublishQuery
{
    public const string Acks = "acks";
    public const string AcksTimeout = "acks-timeout";
    public const string Key = "key";
    public const string PartitionKey = "partition-key";
    public const string Subject = "subject";
    public const string MessageId = "message-id";
    public const string TimeToLive = "ttl";
    public const string Delay = "delay";
    public const string DelayKey = "delay-key";
    public const string Version = "version";

    /// <summary>Longest timeout: the same as for the node's own setting.</summary>
    private const double TimeoutMaxMilliseconds = 3_600_000;

    private const string Peers = "peers(";

    public static PublishOptions Read(IQueryCollection query)
    {
        var options = new PublishOptions
        {
            Acks = One(query, Acks) is { } acks ? ParseAcks(acks) : Actors.Acks.Local,
            AcksTimeout = One(query, AcksTimeout) is { } timeout ? ParseTimeout(timeout) : null,
            Key = One(query, Key) is { } key ? ParseKey(key) : null,
            PartitionKey = One(query, PartitionKey),
            Subject = One(query, Subject),
            MessageId = One(query, MessageId),
            TimeToLive = ReadDuration(query, TimeToLive),
            Delay = ReadDuration(query, Delay),
            DelayKey = One(query, DelayKey),
        };
        return options.AcksTimeout is null || options.Acks.PeerCount > 0
            ? options
            : throw ApiException.Invalid("acks-timeout-invalid",
                $"The parameter {AcksTimeout} requires {Acks}=peers(k). Without it, a publish does "
                + "not wait for peers.");
    }

    internal static Acks ParseAcks(string text)
    {
        var number = text.StartsWith(Peers, StringComparison.Ordinal) && text.EndsWith(')')
            ? text[Peers.Length..^1]
            : text;
        return text == "local" ? Actors.Acks.Local
            : int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                && count is >= 1 and <= Actors.Acks.PeersMax ? Actors.Acks.Peers(count)
            : throw ApiException.Invalid("acks-invalid",
                $"The parameter {Acks} must be local, or peers(k) with k from 1 to "
                + $"{Actors.Acks.PeersMax}, not '{text}'.");
    }

    internal static TimeSpan ParseTimeout(string text)
    {
        var number = text.TrimEnd('m', 's');
        var factor = text[number.Length..] switch
        {
            "ms" => 1,
            "s" => 1_000,
            "m" => 60_000,
            _ => 0,
        };
        return double.TryParse(number, NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture, out var value)
            && value * factor is >= 1 and <= TimeoutMaxMilliseconds
            ? TimeSpan.FromMilliseconds(value * factor)
            : throw ApiException.Invalid("acks-timeout-invalid",
                $"The parameter {AcksTimeout} must be from 1ms to 60m, for example 500ms, 5s or "
                + $"2m, not '{text}'.");
    }

    private static TimeSpan? ReadDuration(IQueryCollection query, string name) =>
        One(query, name) is not { } text ? null
        : DurationText.Parse(text) ?? throw ApiException.Invalid($"{name}-invalid",
            $"The parameter {name} must be {DurationText.Form}, not '{text}'.");

    private static PublishKey ParseKey(string text) => PublishKey.IsValid(text)
        ? new(text)
        : throw ApiException.Invalid("key-invalid",
            $"The idempotency key (parameter {Key}) must have 1 to {PublishKey.BytesMax} bytes of "
            + $"UTF-8, but has {text.Length} characters.");

    internal static string? One(IQueryCollection query, string name) => query[name] switch
    {
        [] => null,
        [var text] => text,
        _ => throw ApiException.Invalid($"{name}-invalid",
            $"The parameter {name} is duplicated. Specify it only once."),
    };
}
