# Licences with the numbered fields of ISO/IEC 18013-1 and Directive 2006/126/EC.
name: iso-18013
type: driving_licence
base: captions
titles: &titles [Driving Licence, Permis de conduire, Führerschein, Führerausweis, Permiso de conducción, Licencia de conducir, Carta de condução,
  Patente di guida, Rijbewijs, Prawo jazdy, Řidičský průkaz, Vodičský preukaz, Vozniško dovoljenje, Vozačka dozvola, Permis de conducere, Vezetői engedély,
  Leje drejtimi, Patentë shoferi, Körkort, Kørekort, Førerkort, Ajokortti, Ökuskírteini, Juhiluba, Vadītāja apliecība, Vairuotojo pažymėjimas, Sürücü belgesi,
  Ceadúnas Tiomána, Liċenzja tas-Sewqan, Surat Izin Mengemudi, Lesen Memandu, Giấy phép lái xe]
one_sided: true
fields:
  surname: {labels: ['1']}
  given_names: {labels: ['2']}
  name: {above: birth}
  birth: {labels: ['3']}
  issued: {labels: [4a]}
  expiry: {labels: [4b]}
  number: {labels: ['5', 5a], anywhere: '[A-Z0-9][A-Z0-9/-]{4,15}\d[A-Z0-9]{1,3}'}
  other: {labels: [4c, 4d, 5b, '6', '7', '8', '9', '10', '11', '12', '13', '14']}
words:
  headings: *titles
  GBR: [UK]
