# Indonesia: Kartu Tanda Penduduk.
name: ktp
type: identity_card
issuer: IDN
base: captions
titles: [NIK, Tempat/Tgl Lahir, Berlaku Hingga, Status Perkawinan, Kewarganegaraan]
names: whole
one_sided: true
fields:
  number: {captions: [NIK]}
  other: {captions: [RT/RW, Kel/Desa, Kecamatan, Agama, Status Perkawinan, Pekerjaan, Gol. Darah]}
