using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// SignalR's handler, which only tells the backplane when a hub is mapped. <c>MapHub</c> creates it
/// just after SignalR has registered the callback that discards its connections at a stop.
/// Callbacks run in reverse order, so one that is registered now runs before SignalR's, and after
/// those in which the application says goodbye to its clients.
/// </summary>
internal sealed class GossipHubConnectionHandler<THub> : HubConnectionHandler<THub>
    where THub : Hub
{
    public GossipHubConnectionHandler(
        BackplaneService service, HubLifetimeManager<THub> manager, IHubProtocolResolver resolver,
        IOptions<HubOptions> allHubs, IOptions<HubOptions<THub>> thisHub, ILoggerFactory logs,
        IUserIdProvider users, IServiceScopeFactory scopes)
        : base(manager, resolver, allHubs, thisHub, logs, users, scopes) =>
        service.CloseClientsAtStop();
}
