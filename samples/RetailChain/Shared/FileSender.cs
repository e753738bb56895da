using System.Security.Cryptography;
using Gossip.Actors;

namespace RetailChain;

/// <summary>Follows the last chunk of a file.</summary>
public sealed record FileManifest(string Name, string Sha256);

/// <summary>A recipe for sending a file that is too large for one message.</summary>
public static class FileSender
{
    /// <summary>Files have their own topic, so that prices do not wait behind them.</summary>
    public const string Topic = "fleet/files@hub";

    internal const string OffsetHeader = "offset";

    private const int ChunkBytes = 64 * 1024;

    public static async Task<FileManifest> SendFileAsync(
        this IGossipPublisher publisher, string name, Stream content,
        CancellationToken cancellationToken)
    {
        // The subject tells transfers apart that run at the same time.
        var transfer = new PublishOptions { Subject = Guid.CreateVersion7().ToString() };
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[ChunkBytes];
        var offset = 0L;
        while (await content.ReadAtLeastAsync(
            buffer, ChunkBytes, throwOnEndOfStream: false, cancellationToken) is > 0 and var length)
        {
            var chunk = buffer[..length];
            var headers = new Dictionary<string, string> { [OffsetHeader] = $"{offset}" };
            await publisher.PublishAsync(
                Topic, chunk, transfer with { Headers = headers }, cancellationToken);
            hash.AppendData(chunk);
            offset += length;
        }

        var manifest = new FileManifest(name, Convert.ToHexStringLower(hash.GetHashAndReset()));
        await publisher.PublishAsync(Topic, manifest, transfer, cancellationToken);
        return manifest;
    }
}
