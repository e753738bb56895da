using System.Text;
using Gossip.Actors.Storage;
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

    /// <summary>The encoding of an input without a byte order mark; null for UTF-8.</summary>
    public Encoding? Encoding { get; init; }

    /// <summary>Receives warnings about input that is converted or probably misread.</summary>
    public Action<string>? Warn { get; init; }

    /// <exception cref="CommandException">The input is invalid, or the node refused.</exception>
    public async Task RunAsync(Stream input, CancellationToken stop)
    {
        using var reader = SavedText.Open(input, Encoding, LineBatch.BytesMax);
        var chunk = new char[LineBatch.BytesMax];
        var rest = ReadOnlyMemory<char>.Empty;
        for (var (isFirst, isCompleted) = (true, false); !isCompleted; isFirst = false)
        {
            var count = await ReadAsync(reader, chunk, stop);
            isCompleted = count == 0;
            rest = string.Concat(rest.Span, chunk.AsSpan(0, count)).AsMemory();
            if (isFirst)
            {
                WarnIfConverted(reader.CurrentEncoding);
            }

            if (_line == 0)
            {
                ChooseLineEnding(rest.Span, isCompleted);
            }

            while (TakeLine(ref rest, isCompleted, _endsWithCr) is { } line)
            {
                WarnOfCr(line);
                await AddAsync(Encoding.UTF8.GetBytes(line), stop);
            }

            if (!terms.IsOneRequest || isCompleted)
            {
                await SendAsync(stop);
            }

            if (rest.Length > lineBytesMax + 1)
            {
                throw TooLong();
            }
        }
    }

    /// <summary>Publishes each item as one message, also if it has several lines.</summary>
    /// <exception cref="CommandException">A message is too long, or the node refused.</exception>
    public async Task RunAsync(IEnumerable<byte[]> messages, CancellationToken stop)
    {
        foreach (var message in messages)
        {
            await AddAsync(message, stop);
        }

        await SendAsync(stop);
    }

    public void Dispose() => _batch.Dispose();

    /// <summary>
    /// The next line without its end (LF, CR LF or, if asked, CR); null if it has not ended yet.
    /// </summary>
    internal static string? TakeLine(
        ref ReadOnlyMemory<char> rest, bool isCompleted, bool endsWithCr = false)
    {
        var end = rest.Span.IndexOf(endsWithCr ? '\r' : '\n');
        if (end < 0 && (!isCompleted || rest.IsEmpty))
        {
            return null;
        }

        var line = end < 0 ? rest.Span : rest.Span[..end];
        rest = end < 0 ? default : rest[(end + 1)..];
        return new(line is [.. var text, '\r'] ? text : line);
    }

    private async Task<int> ReadAsync(StreamReader reader, char[] chunk, CancellationToken stop)
    {
        try
        {
            // A read of standard input cannot be cancelled, but the wait for it can.
            var count = await reader.ReadAsync(chunk, stop).AsTask().WaitAsync(stop);
            SavedText.Check(reader, chunk.AsSpan(0, count));
            return count;
        }
        catch (DecoderFallbackException e)
        {
            var remedy = Encoding is not null && reader.CurrentEncoding is UTF8Encoding
                && Encoding is not UTF8Encoding
                    ? "Its byte order mark overrides --encoding, so save all of it as UTF-8."
                    : "Name its encoding, as in --encoding windows-1252 or --encoding utf-16, or "
                        + "publish binary data with --whole.";
            var rest = _line == 0 || terms.IsOneRequest
                ? ""
                : $" Then continue with line {_line + 1}, because the earlier ones are published.";
            throw CommandException.Failed(
                "input-encoding", $"The input {SavedText.Describe(reader, e)}. {remedy}{rest}");
        }
    }

    /// <summary>Binary data can begin like UTF-16, so a conversion is never silent.</summary>
    private void WarnIfConverted(Encoding used)
    {
        if (used is not UTF8Encoding && used.CodePage != Encoding?.CodePage)
        {
            Warn?.Invoke(
                $"The input is converted from {used.WebName} to UTF-8. To confirm this, add "
                + $"--encoding {used.WebName}. For binary data, use --whole.");
        }
    }

    /// <summary>CR alone ends the lines of a text only once no LF can end its first line.</summary>
    private void ChooseLineEnding(ReadOnlySpan<char> start, bool isCompleted)
    {
        if ((isCompleted || start.Length > lineBytesMax + 1)
            && !start.Contains('\n') && start is [.. var inner, _] && inner.Contains('\r'))
        {
            _endsWithCr = true;
            Warn?.Invoke(
                "The input has no LF, so each CR ends a message. For one message, use --whole.");
        }
    }

    private void WarnOfCr(string line)
    {
        if (!_hasWarned && line.Contains('\r', StringComparison.Ordinal))
        {
            _hasWarned = true;
            Warn?.Invoke(
                $"Line {_line + 1} contains a CR, which stays in the message because the input's "
                + "lines end with LF.");
        }
    }

    private async Task AddAsync(byte[] line, CancellationToken stop)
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
        + "Shorten the line. The limit is the setting sizes.payload-bytes-max.");
}
