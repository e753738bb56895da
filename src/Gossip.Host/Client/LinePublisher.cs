using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Publishes a stream line by line, in order: one request at a time, each with all the lines that
/// are there. Memory holds one read and one batch, however long the input. With a key the whole
/// input is one request, so that a retry is the same publish.
/// </summary>
internal sealed class LinePublisher(
    NodeClient client, string topic, PublishQueryString terms,
    IReadOnlyDictionary<string, string> headers, int lineBytesMax,
    Action<ReceiptsShape> acknowledged, TimeProvider time) : IDisposable
{
    // An interrupted command lets the request on its way end, so that its outcome is known.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly LineBatch _batch = new(headers);
    private long _line;
    private bool _endsWithCr;
    private bool _hasWarned;

    /// <summary>The encoding of an input without a byte order mark; null to detect it.</summary>
    public Encoding? Encoding { get; init; }

    /// <summary>Receives warnings about input that is converted or probably misread.</summary>
    public Action<string>? Warn { get; init; }

    /// <exception cref="CommandException">A line is too long, or the node refused.</exception>
    public async Task RunAsync(Stream input, CancellationToken stop)
    {
        var reader = new Utf8Input(input, Encoding);
        while (true)
        {
            var read = await reader.ReadAsync(stop);
            var rest = read.Buffer;
            if (_line == 0)
            {
                WarnIfConverted(reader.Detected);
                ChooseLineEnding(rest, read.IsCompleted);
            }

            while (TakeLine(ref rest, read.IsCompleted, _endsWithCr) is { } line)
            {
                WarnIfMisread(line);
                await AddAsync(line, stop);
            }

            if (!terms.IsOneRequest || read.IsCompleted)
            {
                await SendAsync(stop);
            }

            if (rest.Length > lineBytesMax + 1)
            {
                throw TooLong();
            }

            reader.Keep(rest);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }

    /// <summary>Publishes each item as one message, also if it has several lines.</summary>
    /// <exception cref="CommandException">A message is too long, or the node refused.</exception>
    public async Task RunAsync(IEnumerable<byte[]> messages, CancellationToken stop)
    {
        foreach (var message in messages)
        {
            await AddAsync(new(message), stop);
        }

        await SendAsync(stop);
    }

    public void Dispose() => _batch.Dispose();

    /// <summary>
    /// The next line without its end (LF, CR LF or, if asked, CR); null if it has not ended yet.
    /// </summary>
    internal static ReadOnlySequence<byte>? TakeLine(
        ref ReadOnlySequence<byte> rest, bool isCompleted, bool endsWithCr = false)
    {
        ReadOnlySequence<byte> line;
        if (rest.PositionOf((byte)(endsWithCr ? '\r' : '\n')) is { } end)
        {
            line = rest.Slice(0, end);
            rest = rest.Slice(rest.GetPosition(1, end));
        }
        else if (isCompleted && !rest.IsEmpty)
        {
            line = rest;
            rest = rest.Slice(rest.End);
        }
        else
        {
            return null;
        }

        var beforeLast = Math.Max(0, line.Length - 1);
        return line.Slice(beforeLast).FirstSpan.SequenceEqual("\r"u8)
            ? line.Slice(0, beforeLast)
            : line;
    }

    private static bool IsText(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) && !bytes.Contains((byte)0);

    /// <summary>Binary data can begin like UTF-16, so a conversion is never silent.</summary>
    private void WarnIfConverted(Encoding? detected)
    {
        if (detected is not null)
        {
            Warn?.Invoke(
                $"The input is converted from {detected.WebName} to UTF-8. To confirm this, add "
                + $"--encoding {detected.WebName}. For binary data, use --whole.");
        }
    }

    /// <summary>CR alone ends the lines of a text only once no LF can end its first line.</summary>
    private void ChooseLineEnding(ReadOnlySequence<byte> start, bool isCompleted)
    {
        if ((isCompleted || start.Length > lineBytesMax + 1)
            && start.PositionOf((byte)'\n') is null
            && start.PositionOf((byte)'\r') is { } first
            && start.Slice(first).Length > 1
            && (!isCompleted || IsText(start.ToArray())))
        {
            _endsWithCr = true;
            Warn?.Invoke(
                "The input has no LF, so each CR ends a message. For one message, use --whole.");
        }
    }

    /// <summary>Nothing reveals a code page, so such a line is published as it is.</summary>
    private void WarnIfMisread(ReadOnlySequence<byte> line)
    {
        if (_hasWarned)
        {
            return;
        }

        var bytes = line.IsSingleSegment ? line.FirstSpan : line.ToArray();
        var problem = !IsText(bytes)
            ? "is not UTF-8 text, and is published byte for byte. If the input has another "
                + "encoding, name it, as in --encoding windows-1252. For binary data, use --whole."
            : bytes.Contains((byte)'\r')
            ? "contains a CR, which stays in the message because the input's lines end with LF."
            : null;
        if (problem is not null)
        {
            _hasWarned = true;
            Warn?.Invoke($"Line {_line + 1} {problem}");
        }
    }

    private async Task AddAsync(ReadOnlySequence<byte> line, CancellationToken stop)
    {
        if (line.Length > lineBytesMax)
        {
            if (!terms.IsOneRequest)
            {
                await SendAsync(stop);
            }

            throw TooLong();
        }

        _line++;
        if (!_batch.TryAdd(line))
        {
            if (terms.IsOneRequest)
            {
                throw CommandException.Failed("payloads-too-many",
                    $"With {(terms.Key is null ? "--message-id" : "--key")}, the input is one "
                    + $"publish of at most {LineBatch.LinesMax} lines and {LineBatch.BytesMax} "
                    + $"bytes. Split the input, and use a different {terms.RetryName} for each "
                    + "part.");
            }

            await SendAsync(stop);
            _batch.TryAdd(line);
        }
    }

    private async Task SendAsync(CancellationToken stop)
    {
        if (_batch.Count == 0)
        {
            return;
        }

        stop.ThrowIfCancellationRequested();
        using var late = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        await using var interrupted = stop.Register(() => late.CancelAfter(Grace));
        var receipts = await client.PublishAsync(
            topic, _batch.Body, ApiNames.BatchType, terms, late.Token);
        _batch.Clear();
        acknowledged(receipts);
    }

    private CommandException TooLong() => CommandException.Failed("payload-too-large",
        $"Line {_line + 1} has more than {lineBytesMax} bytes, the node's limit for a message. "
        + "Shorten the line, or raise sizes.payload-bytes-max.");
}
