using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Crash;

/// <summary>
/// Connects to the loopback address of a running container, as another container of its pod would.
/// The manifests let the HTTP API listen only there.
/// </summary>
internal sealed class PodNetwork(string process) : IDisposable
{
    private const int NetworkNamespace = 0x40000000;

    private readonly SafeFileHandle _namespace = File.OpenHandle($"/proc/{process}/ns/net");

    public HttpClient CreateClient(Uri api) =>
        new(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync })
        {
            BaseAddress = api,
        };

    public void Dispose() => _namespace.Dispose();

    private async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, CancellationToken stop)
    {
        // A thread stays in the namespace that it enters, so this one must not be of the pool.
        var socket = await Task.Factory.StartNew(
            CreateSocket, stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, stop);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private Socket CreateSocket() => Enter(_namespace, NetworkNamespace) == 0
        ? new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
        : throw new Win32Exception();

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static extern int Enter(SafeFileHandle file, int kind);
}
