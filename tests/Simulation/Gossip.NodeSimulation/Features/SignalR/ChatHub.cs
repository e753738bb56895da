using Microsoft.AspNetCore.SignalR;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>The application's hub, and the methods that it calls on its clients.</summary>
internal sealed class ChatHub : Hub
{
    public const string Welcome = "welcome";
    public const string Receive = "receive";
    public const string Identify = "identify";

    /// <summary>A client answers it with an error.</summary>
    public const string Refuse = "refuse";

    public override Task OnConnectedAsync() => Clients.Caller.SendAsync(Welcome);
}
