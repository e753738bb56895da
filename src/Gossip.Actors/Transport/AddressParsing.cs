namespace Gossip.Actors.Transport;

/// <summary>Parses an address for a transport. The options use the type without one.</summary>
internal static class AddressParsing
{
    extension(Address)
    {
        /// <exception cref="TransportException">The text is no address.</exception>
        public static Address Parse(string text) =>
            Address.TryParse(text) ?? throw new TransportException(
                $"'{text}' is not a valid address: expected host:port with a port from 0 to "
                + "65535.");
    }
}
