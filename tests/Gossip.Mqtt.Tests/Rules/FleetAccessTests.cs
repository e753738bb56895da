using System.Text;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Tests;

/// <summary>What access costs if many devices share a user or an address.</summary>
public sealed class FleetAccessTests
{
    private static readonly byte[] Right = [1], Wrong = [2];

    [Fact]
    public void A_password_that_many_devices_send_is_hashed_once()
    {
        var hashed = 0;
        var hash = new PasswordHash("", Right, password =>
        {
            hashed++;
            return password;
        });

        Assert.True(hash.Verify(Right) && hash.Verify(Right) && hash.TryAcceptAtOnce(Right));
        Assert.Equal(1, hashed);
    }

    [Fact]
    public void After_a_wrong_guess_the_right_password_must_wait_for_its_turn_too()
    {
        var hash = new PasswordHash("", Right, password => password);
        hash.Verify(Right);

        Assert.False(hash.TryAcceptAtOnce(Wrong));
        Assert.False(hash.TryAcceptAtOnce(Right));
        Assert.False(hash.TryAcceptAtOnce(Right));
        Assert.False(hash.Verify(Wrong));
        Assert.True(hash.TryAcceptAtOnce(Right));
    }

    [Fact]
    public async Task A_user_that_fills_the_queue_does_not_lock_out_others_behind_its_proxy()
    {
        var queue = new HashQueue(threadsMax: 1, waitingMax: 4);
        using SemaphoreSlim started = new(0), release = new(0);
        _ = queue.RunAsync(new("id", "stale", default), Block, default);
        Assert.True(await started.WaitAsync(Brokers.Patience));
        List<string> order = [];

        string[] users = ["stale", "stale", "stale", "stale", "ann", "bob"];
        var checks = Array.ConvertAll(users, RunAsync);
        release.Release();

        await Task.WhenAll([.. checks[..2], .. checks[4..]]);
        Assert.Equal(["stale", "ann", "bob", "stale"], order);
        await Assert.ThrowsAsync<MqttRefusalException>(() => checks[2]);
        await Assert.ThrowsAsync<MqttRefusalException>(() => checks[3]);

        bool Block()
        {
            started.Release();
            return release.Wait(Brokers.Patience);
        }

        Task<bool> RunAsync(string user) => queue.RunAsync(new("id", user, default), () =>
        {
            order.Add(user);
            return true;
        }, default);
    }

    [Fact]
    public void The_connections_of_a_user_share_its_rules()
    {
        var text = "pattern %c/#\nuser fleet\n"
            + string.Concat(Enumerable.Range(0, 2000).Select(line => $"topic line/{line}\n"));
        var file = AclFile.Parse(new("", Encoding.UTF8.GetBytes(text)));

        var (a, b) = (file.RightsOf("fleet", "a"), file.RightsOf("fleet", "b"));

        Assert.Same(a.Publish.User, b.Publish.User);
        Assert.Same(a.Subscribe.User, b.Subscribe.User);
    }
}
