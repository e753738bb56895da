using System.Globalization;
using System.Security.Cryptography;
using Gossip.Actors;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RetailChain;

/// <summary>
/// Assembles the files of <see cref="FileSender"/>. A file appears in the folder only when it is
/// complete and its hash is right. Each step can be repeated after a crash.
/// </summary>
public sealed partial class FileReceiver(IGossipSubscriber subscriber, ILogger<FileReceiver> logger)
    : BackgroundService
{
    private const string Folder = "files";
    private const string PartialFolder = "partial-files";

    public static string PathOf(string name) =>
        Path.GetFullPath(Path.Combine(Folder, Path.GetFileName(name)));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Directory.CreateDirectory(Folder);
        Directory.CreateDirectory(PartialFolder);
        await foreach (var message in subscriber.SubscribeAsync<object>(
            FileSender.Topic, new() { Name = "files" }, stoppingToken))
        {
            if (Guid.TryParse(message.Subject, out var transfer))
            {
                Apply(message, Path.Combine(PartialFolder, $"{transfer}"));
            }

            await message.AcknowledgeAsync(stoppingToken);
        }
    }

    private static string HashOf(string path)
    {
        using var file = File.Open(path, FileMode.OpenOrCreate);
        return Convert.ToHexStringLower(SHA256.HashData(file));
    }

    private static void Write(string path, string offset, byte[] chunk)
    {
        using var file = File.OpenWrite(path);
        file.Position = long.Parse(offset, CultureInfo.InvariantCulture);
        file.Write(chunk);
        file.Flush(flushToDisk: true);
    }

    private void Apply(Message<object> message, string partialFile)
    {
        switch (message.Value)
        {
            case byte[] chunk:
                Write(partialFile, message.Headers[FileSender.OffsetHeader], chunk);
                break;
            case FileManifest manifest when manifest.Sha256 == HashOf(partialFile):
                File.Move(partialFile, PathOf(manifest.Name), overwrite: true);
                break;
            case FileManifest manifest:
                LogIncomplete(manifest.Name);
                File.Delete(partialFile);
                break;
        }
    }

    [LoggerMessage(LogLevel.Warning, "A transfer of {Name} is incomplete and was discarded.")]
    private partial void LogIncomplete(string name);
}
