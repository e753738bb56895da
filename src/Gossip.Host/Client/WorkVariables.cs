using System.Globalization;
using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// The environment variables that describe a message to the program of <c>gossip work</c>. An
/// author can put anything into a header, also what no variable can hold. Disposing of this object
/// deletes the file that then holds the headers.
/// </summary>
internal sealed class WorkVariables : IDisposable
{
    /// <summary>Windows allows 32,767 characters in a variable, and Linux 128 KiB.</summary>
    private const int ValueBytesMax = 32_000;

    private readonly string? _file;

    /// <exception cref="CommandException">The file cannot be written.</exception>
    public WorkVariables(FetchedMessageShape message, string topic, string group, Terminal terminal)
    {
        var headers = ApiJson.Text(message.Headers ?? []);
        var key = message.Headers?.GetValueOrDefault(Buckets.KeyHeader) ?? "";
        if (!Fits(headers))
        {
            _file = Save(headers);
            terminal.Note(
                $"warning: the headers of message {message.Id} have more than {ValueBytesMax} "
                + "bytes, so they are in the file that MESSAGE_HEADERS_FILE names");
        }

        if (!Fits(key))
        {
            terminal.Note(
                $"warning: no variable can hold the partition key of message {message.Id}, so it "
                + "is only among the headers");
        }

        // Not GOSSIP_…: the program may run gossip, which reads such variables as settings. Each
        // one is always set, so that none is inherited from another gossip work.
        All = new()
        {
            ["MESSAGE_ID"] = message.Id,
            ["MESSAGE_IDEMPOTENCY_KEY"] = message.IdempotencyKey,
            ["MESSAGE_TOPIC"] = topic,
            ["MESSAGE_SUBJECT"] = SubjectOf(message),
            ["MESSAGE_GROUP"] = group,
            ["MESSAGE_ATTEMPT"] = message.Attempt.ToString(CultureInfo.InvariantCulture),
            ["MESSAGE_PARTITION_KEY"] = Fits(key) ? key : "",
            ["MESSAGE_HEADERS"] = _file is null ? headers : "",
            ["MESSAGE_HEADERS_FILE"] = _file ?? "",
        };
    }

    public Dictionary<string, string> All { get; }

    public void Dispose()
    {
        if (_file is not null)
        {
            File.Delete(_file);
        }
    }

    private static bool Fits(string value) => Encoding.UTF8.GetByteCount(value) <= ValueBytesMax
        && !value.Contains('\0', StringComparison.Ordinal);

    private static string Save(string headers)
    {
        try
        {
            // On Unix, only its owner can read such a file.
            var file = Path.GetTempFileName();
            File.WriteAllText(file, headers);
            return file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandException.Usage(
                $"The headers of a message cannot be written to a temporary file. {e.Message}");
        }
    }

    private static string SubjectOf(FetchedMessageShape message) =>
        message.Headers?.GetValueOrDefault(Payload.SubjectHeader) is { } subject
        && SubjectPattern.RefusalOf(subject, isPattern: false) is null
            ? subject
            : "";
}
