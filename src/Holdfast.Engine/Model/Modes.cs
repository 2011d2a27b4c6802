namespace Holdfast.Engine.Model;

/// <summary>File modes by their octal digits, as <c>chmod</c> takes them. C# has no octal numbers.</summary>
public static class Modes
{
#pragma warning disable CS1591 // Each name is its value.
    public const int O22 = 0x12;
    public const int O77 = 0x3F;
    public const int O111 = 0x49;
    public const int O222 = 0x92;
    public const int O300 = 0xC0;
    public const int O440 = 0x120;
    public const int O444 = 0x124;
    public const int O555 = 0x16D;
    public const int O600 = 0x180;
    public const int O640 = 0x1A0;
    public const int O644 = 0x1A4;
    public const int O660 = 0x1B0;
    public const int O664 = 0x1B4;
    public const int O666 = 0x1B6;
    public const int O700 = 0x1C0;
    public const int O710 = 0x1C8;
    public const int O750 = 0x1E8;
    public const int O755 = 0x1ED;
    public const int O770 = 0x1F8;
    public const int O775 = 0x1FD;
    public const int O777 = 0x1FF;
    public const int O1000 = 0x200;
    public const int O1007 = 0x207;
    public const int O1777 = 0x3FF;
    public const int O2000 = 0x400;
    public const int O2070 = 0x438;
    public const int O2755 = 0x5ED;
    public const int O2770 = 0x5F8;
    public const int O2775 = 0x5FD;
    public const int O4700 = 0x9C0;
    public const int O4755 = 0x9ED;
    public const int O6000 = 0xC00;
    public const int O6666 = 0xDB6;
    public const int O6755 = 0xDED;
    public const int O7777 = 0xFFF;
    public const int O20666 = 0x21B6;
    public const int O40755 = 0x41ED;
    public const int O100600 = 0x8180;
    public const int O100640 = 0x81A0;
    public const int O100644 = 0x81A4;
    public const int O120777 = 0xA1FF;
    public const int O140644 = 0xC1A4;
#pragma warning restore CS1591
}
