using System.Buffers;
using System.IO.Pipelines;
using System.Security.Claims;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>
/// Speaks SignalR's JSON protocol with the hub through pipes, in the process of the hub's instance.
/// </summary>
internal sealed class HubClient(string id, string user) : IInvocationBinder
{
    private readonly JsonHubProtocol _protocol = new();
    private readonly Pipe _toHub = new();
    private readonly Pipe _fromHub = new();
    private bool _isAccepted;

    /// <summary>Whether the client, and not the hub, has ended the connection.</summary>
    public bool HasLeft { get; private set; }

    /// <summary>Passes on the hub's calls until either side closes the connection.</summary>
    public async Task RunAsync(Instance instance, Action<InvocationMessage> handle)
    {
        HandshakeProtocol.WriteRequestMessage(new(_protocol.Name, 1), _toHub.Writer);
        await _toHub.Writer.FlushAsync();
        using var closing = instance.Stopping.Register(Close);
        instance.Start(() => ServeAsync(instance.Services));
        ReadResult read;
        do
        {
            read = await _fromHub.Reader.ReadAsync();
            var unread = read.Buffer;
            var invocations = ParseInvocations(ref unread);
            _fromHub.Reader.AdvanceTo(unread.Start, unread.End);
            foreach (var invocation in invocations)
            {
                handle(invocation);
                await AnswerIfAskedAsync(invocation);
            }
        }
        while (!read.IsCompleted);
    }

    public void Close()
    {
        HasLeft = true;
        _toHub.Writer.Complete();
    }

    public IReadOnlyList<Type> GetParameterTypes(string methodName) =>
        methodName == ChatHub.Receive ? [typeof(int), typeof(string)] : [];

    public Type GetReturnType(string invocationId) => throw new NotSupportedException();

    public Type GetStreamItemType(string streamId) => throw new NotSupportedException();

    private async Task ServeAsync(IServiceProvider services)
    {
        await using var connection = new DefaultConnectionContext(id)
        {
            Transport = new DuplexPipe(_toHub.Reader, _fromHub.Writer),
            User = new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, user)])),
        };
        var hub = services.GetRequiredService<HubConnectionHandler<ChatHub>>();
        await hub.OnConnectedAsync(connection);
        await _fromHub.Writer.CompleteAsync();
    }

    private List<InvocationMessage> ParseInvocations(ref ReadOnlySequence<byte> bytes)
    {
        List<HubMessage> messages = [];
        _isAccepted = _isAccepted || HandshakeProtocol.TryParseResponseMessage(ref bytes, out _);
        while (_isAccepted && _protocol.TryParseMessage(ref bytes, this, out var message))
        {
            messages.Add(message);
        }

        return [.. messages.OfType<InvocationMessage>()];
    }

    private async Task AnswerIfAskedAsync(InvocationMessage invocation)
    {
        if (invocation.InvocationId is { } call && !HasLeft)
        {
            var answer = invocation.Target == ChatHub.Refuse
                ? CompletionMessage.WithError(call, id)
                : CompletionMessage.WithResult(call, id);
            _protocol.WriteMessage(answer, _toHub.Writer);
            await _toHub.Writer.FlushAsync();
        }
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
