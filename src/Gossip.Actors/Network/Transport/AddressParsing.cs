namespace Gossip.Actors.Network.Transport;

/// <summary>Parses an address for a transport. The options use the type without one.</summary>
internal static class AddressParsing
{
    extension(HostAndPort)
    {
        /// <exception cref="TransportException">The text is no address.</exception>
        public static HostAndPort Parse(string text) =>
            HostAndPort.TryParse(text) ?? throw new TransportException(
                $"'{text}' is not a valid address: expected host:port with a port from 0 to "
                + "65535.");
    }
}
