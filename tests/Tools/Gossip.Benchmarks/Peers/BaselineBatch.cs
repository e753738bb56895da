using System.Buffers;
using System.Buffers.Binary;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Peers;

/// <summary>
/// Payloads that a <see cref="BaselineWorker"/> signs, stores and sends as one, in a pooled buffer:
/// the length of all, a signature, then each payload after its length.
/// </summary>
internal sealed class BaselineBatch : IDisposable
{
    private const int HeadBytes = sizeof(int) + SignedHeader.SignatureBytes;

    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(ProtocolLimits.EntryBytesMax);
    private int _length = HeadBytes;

    /// <summary>Completes when the batch is on the disk.</summary>
    public TaskCompletionSource Stored { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ReadOnlyMemory<byte> Bytes => _buffer.AsMemory(0, _length);

    private Span<byte> Signature => _buffer.AsSpan(sizeof(int)..HeadBytes);

    private EntryId Id => new(Hash.OfBytes(Bytes.Span[HeadBytes..]));

    public static async Task<BaselineBatch> ReadAsync(Stream stream)
    {
        var batch = new BaselineBatch();
        await stream.ReadExactlyAsync(batch._buffer.AsMemory(0, HeadBytes));
        batch._length = BinaryPrimitives.ReadInt32LittleEndian(batch._buffer);
        await stream.ReadExactlyAsync(batch._buffer.AsMemory(HeadBytes..batch._length));
        return batch;
    }

    public bool TryAdd(ReadOnlySpan<byte> payload)
    {
        if (_length + sizeof(int) + payload.Length > _buffer.Length)
        {
            return false;
        }

        BinaryPrimitives.WriteInt32LittleEndian(_buffer.AsSpan(_length), payload.Length);
        payload.CopyTo(_buffer.AsSpan(_length + sizeof(int)));
        _length += sizeof(int) + payload.Length;
        return true;
    }

    public void Sign(ISigner signer)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_buffer, _length);
        signer.Sign(Id).CopyTo(Signature);
    }

    public bool IsSignedBy(Did author, ISigner verifier) => verifier.Verify(author, Id, Signature);

    public void DeliverTo(Receiver receiver)
    {
        for (var at = HeadBytes; at < _length;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(at));
            receiver.Take(_buffer.AsSpan(at + sizeof(int), length));
            at += sizeof(int) + length;
        }
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
}
