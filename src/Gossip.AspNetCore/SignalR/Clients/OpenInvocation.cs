using Gossip.AspNetCore.SignalR.Messages;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>One invocation of <see cref="ClientResults"/>. The first outcome counts.</summary>
internal sealed class OpenInvocation(
    string id, string connectionId, Type type, long? caller, Action forget) : IDisposable
{
    private readonly TaskCompletionSource<CompletionMessage?> _answer =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string ConnectionId => connectionId;

    public Type Type => type;

    public long? Caller => caller;

    public Task<CompletionMessage?> Answer => _answer.Task;

    /// <summary>Sends the invocation. Returns the answer, or null if the client disconnects.
    /// </summary>
    public async Task<CompletionMessage?> AskAsync(LocalClient client, HubPayload message)
    {
        using var onAbort = client.Aborted.Register(() => _answer.TrySetResult(null));
        client.Send(message);
        return await Answer.ConfigureAwait(false);
    }

    public void Complete(CompletionMessage completion) => _answer.TrySetResult(completion);

    /// <summary>SignalR reports a cancellation in the same way without a backplane.</summary>
    public void Cancel() =>
        Complete(CompletionMessage.WithError(id, "Invocation canceled by the server."));

    public void Dispose() => forget();
}
