using System.CommandLine;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip request</c>: sends one request to a responder, and prints its reply.
/// </summary>
internal sealed class RequestCommand
{
    private readonly Argument<string> _topic =
        Argument("TOPIC", "A public topic's name, or label@owner for an owned topic.");

    private readonly Argument<string?> _file = OptionalArgument(
        "FILE", "The file to send, byte for byte. Default, or -: standard input.");

    private readonly Option<string?> _message =
        Option<string?>("--message", "TEXT", "Send this text, instead of reading a file.");

    private readonly Option<string?> _type = Option<string?>("--type", "NAME",
        "Send JSON of the message type that the application has registered under this name.");

    private readonly Option<string?> _contentType =
        PublishInputOptions.CreateTypeOption("The content-type header of the request.");

    private readonly Option<string[]> _headers =
        Option<string[]>("--header", "NAME=VALUE", "A header of the request. Can be repeated.");

    private readonly Option<string?> _subject = Option<string?>("--subject", "SUBJECT",
        "The subject of the request, by which responders can select it.")
        .Check(text => SubjectPattern.RefusalOf(text!, isPattern: false));

    private readonly Option<string?> _timeout = DurationOption.Create("--timeout",
        "How long to wait for the reply. The request is never started later. Default: 10s.");

    private readonly Option<string?> _responderWait = DurationOption.Create("--responder-wait",
        "How long to look for a responder. Default: 2s.");

    public static Command Create()
    {
        var request = new RequestCommand();
        var command = new Command("request",
            CommandHelp.Of(
                "Sends a request to a responder and prints its reply.",
                "One of the applications that answer the topic's requests gets it. A reply that is "
                + "not UTF-8 text is printed as Base64.",
                "gossip request stock query.json --type stock-query"))
        {
            request._topic, request._file, request._message, request._type, request._contentType,
            request._headers, request._subject, request._timeout, request._responderWait,
        };
        return command.Asks(request.RunAsync);
    }

    private async Task<int> RunAsync(ClientCall call)
    {
        var topic = call.Result.GetValue(_topic)!;
        var path = NodeClient.Path(topic, $"/requests{QueryOf(call.Result)}");
        using var body = new ReadOnlyMemoryContent(await ReadBodyAsync(call, topic));
        await call.Node.JoinIfMayAsync(topic, call.Terminal, call.Stop);
        try
        {
            await call.ShowAsync<ReplyShape>(
                new(HttpMethod.Post, path) { Content = body },
                reply => call.Terminal.Print(reply.Data ?? reply.Base64 ?? ""));
            return ExitCode.Done;
        }
        catch (CommandException e) when (!call.Terminal.IsJson)
        {
            // The code is part of a responder's answer, and tells whether the request was started.
            throw new CommandException(e.ExitCode, e.Code, $"{e.Message} ({e.Code})");
        }
    }

    private QueryString QueryOf(ParseResult result)
    {
        var headers = PublishInputOptions.HeadersOf(TypeOf(result), result.GetValue(_headers));
        KeyValuePair<string, string?>[] parameters =
        [
            new(RequestQuery.Timeout, result.GetValue(_timeout)),
            new(RequestQuery.ResponderWait, result.GetValue(_responderWait)),
            new(PublishQuery.Subject, result.GetValue(_subject)),
            .. headers.Select(header =>
                KeyValuePair.Create(RequestQuery.Header, (string?)$"{header.Key}={header.Value}")),
        ];
        return QueryString.Create(parameters.Where(parameter => parameter.Value is not null));
    }

    private string? TypeOf(ParseResult result) =>
        (result.GetValue(_type), result.GetValue(_contentType)) switch
        {
            (null, var given) => given,
            (var name, null) when MessageTypes.IsName(name) => $"application/json; type={name}",
            (var name, null) => throw CommandException.Usage(
                $"--type must be a name of ASCII letters, digits, '-', '_' and '.', not '{name}'."),
            _ => throw CommandException.Usage("Specify either --type or --content-type."),
        };

    private async Task<ReadOnlyMemory<byte>> ReadBodyAsync(ClientCall call, string topic)
    {
        var file = call.Result.GetValue(_file);
        if (call.Result.GetValue(_message) is { } text)
        {
            return file is null ? Encoding.UTF8.GetBytes(text) : throw CommandException.Usage(
                $"Specify either --message or the file '{file}'. Put a message with spaces in "
                + "quotes.");
        }

        await using var input = PublishInputOptions.Open(
            file, options => ShellCommand.Format("gossip request", [topic], options + call.Again));

        // A read of standard input ignores its token.
        var buffer = new byte[ProtocolLimits.PayloadListBytesMax + 1];
        var length = await input
            .ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, call.Stop)
            .AsTask().WaitAsync(call.Stop);
        return length < buffer.Length ? buffer.AsMemory(0, length) : throw CommandException.Failed(
            GossipErrorCodes.PayloadTooLarge,
            $"The input has more than {buffer.Length - 1} bytes, the limit for a message.");
    }
}
