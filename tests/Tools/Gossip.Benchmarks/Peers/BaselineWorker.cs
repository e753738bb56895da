using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Platform.Files;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Peers;

/// <summary>
/// Does only what our promises ask of any implementation, in the plain way: the first process
/// hashes, signs and flushes a batch, then sends it to each other over TLS, which verifies, flushes
/// and delivers it. It has no actors, index, repair or second publisher. Its figures show about
/// what a machine allows; they prove no bound.
/// </summary>
internal sealed class BaselineWorker : WorkerLoop
{
    /// <summary>Batches between two stages: enough for disk and network to work at once.</summary>
    private const int QueueLength = 4;

    private readonly P256Signer _key = P256Signer.Generate();
    private readonly Lock _gate = new();

    /// <summary>Complete before the first publish.</summary>
    private readonly List<SslStream> _subscribers = [];

    private readonly Channel<BaselineBatch> _unstored = Channel.CreateUnbounded<BaselineBatch>();
    private readonly Channel<BaselineBatch> _stored =
        Channel.CreateBounded<BaselineBatch>(QueueLength);

    /// <summary>Takes publishes until it is full, or its turn to be stored has come.</summary>
    private BaselineBatch? _open;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var folder = Directory.CreateDirectory(question["directory"]!.GetValue<string>());
        var certificate = await Certificates.SelfSignedAsync(_key);
        Run(StoreAsync(Path.Combine(folder.FullName, "log"), signs: others is []));
        Run(DeliverAsync());
        if (others is [var publisher, ..])
        {
            var client = new TcpClient { NoDelay = true };
            await client.ConnectAsync(IPEndPoint.Parse(publisher));
            var stream = new SslStream(client.GetStream());
            await stream.AuthenticateAsClientAsync(Certificates.Client(certificate));
            await stream.ReadExactlyAsync(new byte[1]);
            Receiver.Following = ReceiveAsync(stream);
            return publisher;
        }

        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Run(AcceptAsync(listener, certificate));
        return $"{listener.LocalEndpoint}";
    }

    /// <summary>A process that has started is connected.</summary>
    protected override Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what == "status"
            ? Task.FromResult(new JsonObject { ["peers"] = int.MaxValue })
            : base.AnswerAsync(what, question);

    protected override Task PublishAsync(byte[] payload)
    {
        lock (_gate)
        {
            if (_open?.TryAdd(payload) != true)
            {
                _unstored.Writer.TryWrite((_open = new()).TryAdd(payload)
                    ? _open
                    : throw new BenchmarkException("A payload is larger than a batch."));
            }

            return _open.Stored.Task;
        }
    }

    /// <summary>Ends the process if a stage fails: publishes would wait for ever.</summary>
    private static void Run(Task stage) => stage.ContinueWith(
        failed =>
        {
            Console.Error.WriteLine(failed.Exception!.GetBaseException().Message);
            Environment.Exit(1);
        },
        default, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    private async Task AcceptAsync(TcpListener listener, SslStreamCertificateContext certificate)
    {
        while (true)
        {
            var client = await listener.AcceptTcpClientAsync();
            client.NoDelay = true;
            var stream = new SslStream(client.GetStream());
            await stream.AuthenticateAsServerAsync(Certificates.Server(certificate));
            _subscribers.Add(stream);
            await stream.WriteAsync(new byte[1]);
        }
    }

    private async Task ReceiveAsync(SslStream stream)
    {
        var author = Certificates.DidOf(stream.RemoteCertificate)!;
        var unstored = new Queue<Task>();
        while (true)
        {
            var batch = await BaselineBatch.ReadAsync(stream);
            unstored.Enqueue(batch.IsSignedBy(author, _key)
                ? batch.Stored.Task
                : throw new BenchmarkException("A signature is wrong."));
            _unstored.Writer.TryWrite(batch);
            await (unstored.Count == QueueLength ? unstored.Dequeue() : Task.CompletedTask);
        }
    }

    /// <summary>Writes all that waits, with one flush.</summary>
    private async Task StoreAsync(string path, bool signs)
    {
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        var (blocks, end) = (new DirectWriter(), 0L);
        while (await _unstored.Reader.WaitToReadAsync())
        {
            var group = TakeUnstored();
            foreach (var batch in group)
            {
                if (signs)
                {
                    batch.Sign(_key);
                }

                blocks.Write(file, batch.Bytes.Span, end);
                end += DirectWriter.Padded(batch.Bytes.Length);
            }

            NativeFile.Flush(file, path);
            group.ForEach(batch => batch.Stored.SetResult());
            foreach (var batch in group)
            {
                await _stored.Writer.WriteAsync(batch);
            }
        }
    }

    private List<BaselineBatch> TakeUnstored()
    {
        lock (_gate)
        {
            _open = null;
            var group = new List<BaselineBatch>();
            while (_unstored.Reader.TryRead(out var batch))
            {
                group.Add(batch);
            }

            return group;
        }
    }

    private async Task DeliverAsync()
    {
        await foreach (var stored in _stored.Reader.ReadAllAsync())
        {
            using var batch = stored;
            await Task.WhenAll(_subscribers.Select(to => to.WriteAsync(batch.Bytes).AsTask()));
            batch.DeliverTo(Receiver);
        }
    }
}
