using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Gossip.Actors.Storage;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Reads a stream of text as UTF-8, without a byte order mark. Bytes are changed only if the text
/// is in another encoding, which the user has named or the text itself reveals.
/// </summary>
/// <param name="input">The text.</param>
/// <param name="named">The encoding for a text without a byte order mark, or null.</param>
internal sealed class Utf8Input(Stream input, Encoding? named)
{
    /// <summary>Only a buffer: the same loop writes and reads it, so it must never pause.</summary>
    private readonly Pipe _buffer = new(new(pauseWriterThreshold: 0));
    private readonly byte[] _chunk = new byte[LineBatch.BytesMax];
    private Encoding? _encoding;
    private Decoder? _decoder;

    /// <summary>The encoding from which the text is converted, unless the user named it.</summary>
    public Encoding? Detected =>
        _decoder is null || _encoding?.CodePage == named?.CodePage ? null : _encoding;

    /// <summary>Waits for more input, and returns it after all that is not consumed yet.</summary>
    /// <exception cref="CommandException">The input is invalid in its encoding.</exception>
    public async Task<ReadResult> ReadAsync(CancellationToken stop)
    {
        ReadResult result;
        do
        {
            await FillAsync(stop);
        }
        while (!_buffer.Reader.TryRead(out result));

        return result;
    }

    /// <summary>Consumes everything before the rest of the last read.</summary>
    public void Keep(ReadOnlySequence<byte> rest) => _buffer.Reader.AdvanceTo(rest.Start, rest.End);

    private async Task FillAsync(CancellationToken stop)
    {
        var (start, end, isCompleted) = (0, 0, false);
        do
        {
            // Standard input cannot be cancelled; the wait for it can.
            var read = await input.ReadAsync(_chunk.AsMemory(end), stop).AsTask().WaitAsync(stop);
            (end, isCompleted) = (end + read, read == 0);
        }
        while (_encoding is null && !isCompleted && SavedText.IsPartOfMark(_chunk.AsSpan(0, end)));

        if (_encoding is null)
        {
            (_encoding, start) = SavedText.Detect(_chunk.AsSpan(0, end));
            _encoding = start == 0 ? named ?? _encoding : _encoding;
            _decoder = _encoding is UTF8Encoding ? null : _encoding.GetDecoder();
        }

        Write(_chunk.AsSpan(start..end), isCompleted);
        await _buffer.Writer.FlushAsync(stop);
        if (isCompleted)
        {
            await _buffer.Writer.CompleteAsync();
        }
    }

    private void Write(ReadOnlySpan<byte> bytes, bool isCompleted)
    {
        if (_decoder is null)
        {
            bytes.CopyTo(_buffer.Writer.GetSpan(bytes.Length));
            _buffer.Writer.Advance(bytes.Length);
            return;
        }

        try
        {
            var text = new char[_encoding!.GetMaxCharCount(bytes.Length)];
            var count = _decoder.GetChars(bytes, text, flush: isCompleted);
            Encoding.UTF8.GetBytes(text.AsSpan(0, count), _buffer.Writer);
        }
        catch (DecoderFallbackException)
        {
            throw CommandException.Failed("input-encoding",
                $"The input is not valid {_encoding!.WebName}. Name its encoding with --encoding, "
                + "or publish binary data with --whole.");
        }
    }
}
