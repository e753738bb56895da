using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Transport;

namespace Gossip.Tests;

internal static class GreetingExtensions
{
    extension(Greeting)
    {
        /// <summary>Exchanges greetings as the side that has dialled.</summary>
        public static Task<Greeting> ExchangeAsync(
            IConnection connection, LocalGreeting self, Membership members,
            CancellationToken stop) =>
            Greeting.ExchangeAsync(connection, self, members, isAccepted: false, stop);
    }
}
