using Gossip.Actors;
using Microsoft.AspNetCore.SignalR;
using ZiggyCreatures.Caching.Fusion;
using static Gossip.Tests.Releases.PeerApplication;

namespace Gossip.Tests.Releases;

/// <summary>The calls through which a test controls a <see cref="PeerApplication"/>.</summary>
internal sealed class PeerHub(IGossipRequester requester, IFusionCache cache) : Hub
{
    public string GetId() => Context.ConnectionId;

    /// <summary>Returns the reply, or the responder's error.</summary>
    public async Task<string> RequestQuote(string responder, string product)
    {
        var options = new GossipRequestOptions
        {
            Subject = responder,
            Headers = new Dictionary<string, string> { ["to"] = "Zoë" },
            Timeout = TimeSpan.FromMinutes(2),
            ResponderWait = TimeSpan.FromMinutes(2),
        };
        try
        {
            var quote = await requester
                .RequestAsync<QuoteRequest, Quote>(QuoteTopic, new(product), options);
            return quote.Text;
        }
        catch (ResponderException e)
        {
            return $"{e.Code}: {e.Message}";
        }
    }

    public Task SayToOthers(string text) => Clients.Others.SendAsync("Hear", text);

    public Task SayToClient(string id, string text) => Clients.Client(id).SendAsync("Hear", text);

    public Task SayToGroup(string name, string text) => Clients.Group(name).SendAsync("Hear", text);

    public Task AddToGroup(string id, string name) => Groups.AddToGroupAsync(id, name);

    public Task RemoveFromGroup(string id, string name) => Groups.RemoveFromGroupAsync(id, name);

    /// <summary>Returns the client's result, or null if no known instance has the client.</summary>
    public async Task<string?> AskClient(string id)
    {
        try
        {
            return await Clients.Client(id).InvokeAsync<string>("Ask", Context.ConnectionAborted);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Caches an entry on this instance only, with its key as a tag.</summary>
    public void CacheLocally(string key) => cache.Set(
        key, "old", new FusionCacheEntryOptions(Never).SetSkipBackplaneNotifications(true), [key]);

    public bool IsCached(string key) => cache.TryGet<string>(key).HasValue;

    public void SetEntry(string key) => cache.Set(key, "new");

    public void RemoveEntry(string key) => cache.Remove(key);

    public void ExpireEntry(string key) => cache.Expire(key);

    public void RemoveByTag(string tag) => cache.RemoveByTag(tag);

    public void ClearCache(bool allowFailSafe) => cache.Clear(allowFailSafe);
}
