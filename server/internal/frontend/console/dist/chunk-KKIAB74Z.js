import{e as o,f as r}from"./chunk-7OHHQIKK.js";import"./chunk-WAMXUSOK.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
