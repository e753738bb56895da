using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.AspNetCore.Contracts;

/// <summary>Withdrawn messages of one author. Cause is fork or revocation.</summary>
internal sealed record WithdrawalShape(string Topic, string Author, string Cause, long Messages)
{
    public static WithdrawalShape Of(Withdrawal withdrawal) => new(
        withdrawal.Topic, withdrawal.Author, ApiJson.NameOf(withdrawal.Cause), withdrawal.Messages);
}

internal sealed record WithdrawalsShape(WithdrawalShape[] Withdrawals);

/// <summary>A withdrawn message. Time is in Unix milliseconds, by its author's clock.</summary>
internal sealed record WithdrawnMessageShape(
    string Id, string Author, long Time, string Cause, PayloadShape Payload)
{
    public static WithdrawnMessageShape Of(WithdrawnMessage message) => new(
        message.Id, message.Author, message.Time.ToUnixTimeMilliseconds(),
        ApiJson.NameOf(message.Cause),
        ResponseMapper.Shape(new Payload(message.Data, [.. message.Headers])));
}

/// <summary>A page of withdrawn messages. Next says where to continue, or is null.</summary>
internal sealed record WithdrawnPageShape(WithdrawnMessageShape[] Messages, string? Next);

/// <summary>The number of messages that were published again, or discarded.</summary>
internal sealed record WithdrawnSettledShape(string Topic, long Messages);
