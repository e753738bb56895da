using System.CommandLine;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// Options --acks, --acks-timeout, --message-id and --key: what a publish waits for, and how a
/// retry is recognized.
/// </summary>
internal sealed class AcksOptions
{
    private readonly Option<int> _acks = Option<int>("--acks", "N",
        "Also wait until N peers have stored the messages. If fewer do so in time, the command "
        + "exits with 1 (acks-missing), but the messages stay published.")
        .Check(count => count is < 1 or > Acks.PeersMax
            ? $"--acks must be from 1 to {Acks.PeersMax}."
            : null);

    private readonly Option<string?> _timeout = Option<string?>("--acks-timeout", "D",
        "How long to wait for --acks, such as 500ms, 5s or 2m. Default: the node's "
        + "times.acks-timeout.").Check(TimeoutRefusal);

    private readonly Option<string?> _messageId = Option<string?>("--message-id", "ID",
        "Makes a retry at any cluster member safe: with the same id and input, a node that has the "
        + "messages writes nothing. With other input, it fails with message-id-conflict. The input "
        + $"is one publish of at most {LineBatch.LinesMax} lines.")
        .Check(id => PublishKey.IsValid(id!)
            ? null
            : $"--message-id must have 1 to {PublishKey.BytesMax} bytes.");

    private readonly Option<string?> _key = Option<string?>("--key", "K",
        "Makes a retry at this node safe: with the same key and input, it writes nothing and "
        + "returns the first receipts. With other input, it fails with key-conflict. The input is "
        + $"one publish of at most {LineBatch.LinesMax} lines.")
        .Check(key => PublishKey.IsValid(key!)
            ? null
            : $"--key must have 1 to {PublishKey.BytesMax} bytes.");

    public void AddTo(Command command)
    {
        AddWaitingTo(command);
        command.Options.Add(_messageId);
        command.Options.Add(_key);
    }

    /// <summary>Adds only --acks and --acks-timeout.</summary>
    public void AddWaitingTo(Command command)
    {
        command.Options.Add(_acks);
        command.Options.Add(_timeout);
        command.Validators.Add(result =>
        {
            if (result.GetResult(_timeout) is not null && result.GetResult(_acks) is null)
            {
                result.AddError(
                    "--acks-timeout requires --acks. Without it, a publish does not wait for "
                    + "peers.");
            }
        });
    }

    public PublishQueryString Of(ParseResult result) => new(
        result.GetValue(_acks), result.GetValue(_timeout), result.GetValue(_key))
    {
        MessageId = result.GetValue(_messageId),
    };

    private static string? TimeoutRefusal(string? text)
    {
        try
        {
            PublishQuery.ParseTimeout(text!);
            return null;
        }
        catch (ApiException e)
        {
            return $"--{e.Message}";
        }
    }
}
